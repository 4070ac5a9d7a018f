// SPDX-License-Identifier: Apache-2.0
#pragma once

// Fuzz targets of the transport (src/net), also part of the sanitizer builds.

#include <string_view>

namespace sluice::fuzz {

void FuzzHttp1(std::string_view input);     // the bytes of a connection
void FuzzHttp2(std::string_view input);     // the same, after preface and settings
void FuzzGrpcBody(std::string_view input);  // the first byte selects the size of the parts
void FuzzGrpcFields(std::string_view input);
void FuzzGzip(std::string_view input);
void FuzzHttpResponse(std::string_view input);

}  // namespace sluice::fuzz
