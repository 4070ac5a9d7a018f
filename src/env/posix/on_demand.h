// SPDX-License-Identifier: Apache-2.0
#pragma once

// Loads a shared library when it is first called, so that a start without it does not pay for it.
//
// One source file defines the library's functions with SLUICE_FORWARD. All others call them as
// usual, and the program is not linked with the library.
//
// Threading: any thread.
// Failure: a call without the library ends the process with the loader's message. `status` tells
// beforehand.

#include <dlfcn.h>
#include <fmt/format.h>

#include <cstddef>
#include <tuple>

#include "sluice/status.h"

namespace sluice::env {

/// A library that stays loaded until the process ends.
class SharedLibrary {
 public:
  /// `need` begins the error message: "HTTP requests need libcurl".
  SharedLibrary(const char* file, const char* need)
      : file_(file), handle_(::dlopen(file, RTLD_NOW | RTLD_LOCAL)) {
    if (handle_ != nullptr) return;
    status_ = FailedPrecondition("{}: {}", need, ::dlerror());  // NOLINT(concurrency-mt-unsafe)
  }

  [[nodiscard]] const Status& status() const { return status_; }

  template <typename Function>
  Function* Find(const char* name) const {
    SLUICE_CHECK(handle_ != nullptr, Message(status_));
    void* const found = ::dlsym(handle_, name);
    SLUICE_CHECK(found != nullptr, fmt::format("{} has no {}", file_, name));
    return reinterpret_cast<Function*>(found);
  }

 private:
  const char* file_;
  void* handle_;
  Status status_;
};

template <typename Function>
struct Signature;
template <typename R, typename... Parameters>
struct Signature<R(Parameters...)> {
  using Result = R;
  template <std::size_t index>
  using Parameter = std::tuple_element_t<index, std::tuple<Parameters...>>;
};

}  // namespace sluice::env

/// Defines the declared function `name`, which has `count` parameters, as a call into `library`.
#define SLUICE_FORWARD(library, name, count)                                       \
  sluice::env::Signature<decltype(name)>::Result name(                             \
      SLUICE_LIST_##count(SLUICE_PARAMETER, name)) {                               \
    SLUICE_RETURN_CALL(library, name, SLUICE_LIST_##count(SLUICE_ARGUMENT, name)); \
  }

/// The body of such a function.
#define SLUICE_RETURN_CALL(library, name, ...)                          \
  static auto* const kFunction = (library).Find<decltype(name)>(#name); \
  return kFunction(__VA_ARGS__)

#define SLUICE_PARAMETER(name, index) \
  sluice::env::Signature<decltype(name)>::Parameter<index> argument##index
#define SLUICE_ARGUMENT(name, index) argument##index
#define SLUICE_LIST_0(item, name)
#define SLUICE_LIST_1(item, name) item(name, 0)
#define SLUICE_LIST_2(item, name) SLUICE_LIST_1(item, name), item(name, 1)
#define SLUICE_LIST_3(item, name) SLUICE_LIST_2(item, name), item(name, 2)
#define SLUICE_LIST_4(item, name) SLUICE_LIST_3(item, name), item(name, 3)
#define SLUICE_LIST_5(item, name) SLUICE_LIST_4(item, name), item(name, 4)
#define SLUICE_LIST_6(item, name) SLUICE_LIST_5(item, name), item(name, 5)
#define SLUICE_LIST_7(item, name) SLUICE_LIST_6(item, name), item(name, 6)
#define SLUICE_LIST_8(item, name) SLUICE_LIST_7(item, name), item(name, 7)
