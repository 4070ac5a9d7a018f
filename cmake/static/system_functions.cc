// SPDX-License-Identifier: Apache-2.0

// Replaces the functions with which glibc loads shared libraries even into a static program. They
// would need the libraries of exactly the glibc that the program was linked with. OpenSSL and
// c-ares refer to them for features that src/net does not use: names are looked up by
// ares_getaddrinfo without a service, sockets are their own, and OpenSSL's providers are built in.
//
// Failure: each reports that there is no such library, host or service.

#include <dlfcn.h>
#include <netdb.h>

extern "C" {

void* dlopen(const char* /*file*/, int /*mode*/) noexcept { return nullptr; }

int getaddrinfo(const char* /*host*/, const char* /*service*/, const addrinfo* /*hints*/,
                addrinfo** result) {
  *result = nullptr;
  return EAI_FAIL;
}

void freeaddrinfo(addrinfo* /*list*/) noexcept {}

int getnameinfo(const sockaddr* /*address*/, socklen_t /*length*/, char* /*host*/,
                socklen_t /*host_bytes*/, char* /*service*/, socklen_t /*service_bytes*/,
                int /*flags*/) {
  return EAI_FAIL;
}

hostent* gethostbyname(const char* /*host*/) { return nullptr; }

servent* getservbyname(const char* /*service*/, const char* /*protocol*/) { return nullptr; }

int getservbyname_r(const char* /*service*/, const char* /*protocol*/, servent* /*entry*/,
                    char* /*buffer*/, size_t /*buffer_bytes*/, servent** result) {
  *result = nullptr;
  return 0;
}

int getservbyport_r(int /*port*/, const char* /*protocol*/, servent* /*entry*/, char* /*buffer*/,
                    size_t /*buffer_bytes*/, servent** result) {
  *result = nullptr;
  return 0;
}

}  // extern "C"
