// SPDX-License-Identifier: Apache-2.0
#include "net/tls_socket.h"

#include <openssl/bio.h>
#include <sys/socket.h>

#include <cerrno>

#include "sluice/status.h"

namespace sluice::net {

struct TlsSocket::Functions {
  static TlsSocket& Self(BIO* bio) { return *static_cast<TlsSocket*>(BIO_get_data(bio)); }

  static int Read(BIO* bio, char* data, std::size_t size_max, std::size_t* size) {
    TlsSocket& self = Self(bio);
    BIO_clear_retry_flags(bio);
    while (self.is_readable_) {
      const ssize_t count = ::recv(self.fd(), data, size_max, 0);
      if (count > 0) {
        *size = static_cast<std::size_t>(count);
        // A short read means that the socket is empty; epoll reports further input.
        self.is_readable_ = *size == size_max;
        return 1;
      }
      if (count < 0 && errno == EINTR) continue;
      if (count < 0 && errno == EAGAIN) break;
      if (count < 0) self.error_ = errno;
      self.has_ended_ = true;
      return 0;
    }
    BIO_set_retry_read(bio);
    return -1;
  }

  static int Write(BIO* bio, const char* data, std::size_t size_max, std::size_t* size) {
    TlsSocket& self = Self(bio);
    BIO_clear_retry_flags(bio);
    ssize_t count = 0;
    do {
      count = ::send(self.fd(), data, size_max, MSG_NOSIGNAL);
    } while (count < 0 && errno == EINTR);
    if (count >= 0) {
      *size = static_cast<std::size_t>(count);
      return 1;
    }
    if (errno == EAGAIN) {
      BIO_set_retry_write(bio);
    } else {
      self.error_ = errno;
    }
    return -1;
  }

  static long Control(BIO* bio, int command, long /*number*/, void* /*pointer*/) {
    if (command == BIO_CTRL_FLUSH) return 1;  // nothing is buffered
    if (command == BIO_CTRL_EOF) return Self(bio).has_ended_ ? 1 : 0;
    return 0;
  }

  static const BIO_METHOD* All() {
    static const BIO_METHOD* const methods = [] {
      BIO_METHOD* const all =
          BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "non-blocking socket");
      SLUICE_CHECK(all != nullptr && BIO_meth_set_read_ex(all, Read) == 1 &&
                       BIO_meth_set_write_ex(all, Write) == 1 &&
                       BIO_meth_set_ctrl(all, Control) == 1,
                   "out of memory");
      return all;
    }();
    return methods;
  }
};

void TlsSocket::AttachTo(SSL* ssl) {
  BIO* const bio = BIO_new(Functions::All());
  SLUICE_CHECK(bio != nullptr, "out of memory");
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl, bio, bio);  // takes ownership
}

}  // namespace sluice::net
