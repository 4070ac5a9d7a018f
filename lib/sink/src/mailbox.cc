// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/mailbox.h"

#include <utility>

namespace sluice::sink {

void ThreadMailbox::Post(Mail mail) {
  bool was_empty = false;
  {
    const env::MutexLock lock(mutex_);
    was_empty = posted_.empty();
    posted_.push_back(std::move(mail));
  }
  if (was_empty) arrived_.NotifyOne();
}

bool ThreadMailbox::RunOneUntil(std::optional<env::MonotonicTime> until) {
  if (taken_.empty()) {
    const env::MutexLock lock(mutex_);
    if (posted_.empty() && until == env::MonotonicTime::min()) return false;  // a poll
    const auto has_mail = [this]()
                              ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return !posted_.empty(); };
    if (!until) {
      arrived_.Wait(mutex_, has_mail);
    } else if (!arrived_.WaitUntil(mutex_, *until, has_mail)) {
      return false;
    }
    taken_.swap(posted_);
  }
  Mail mail = std::move(taken_.front());
  taken_.pop_front();
  mail();
  return true;
}

}  // namespace sluice::sink
