// SPDX-License-Identifier: Apache-2.0
#include "net/http2_allocator.h"

#include <malloc.h>

#include <cstdlib>

namespace sluice::net {
namespace {

// The size that malloc stores in front of each block.
constexpr std::size_t kBlockOverheadBytes = sizeof(std::size_t);

std::size_t BlockBytes(void* block) {
  return block == nullptr ? 0 : ::malloc_usable_size(block) + kBlockOverheadBytes;
}

void* CountBlock(void* block, void* total) {
  *static_cast<std::size_t*>(total) += BlockBytes(block);
  return block;
}

void* CountedMalloc(std::size_t size, void* total) { return CountBlock(std::malloc(size), total); }

void* CountedCalloc(std::size_t count, std::size_t size, void* total) {
  return CountBlock(std::calloc(count, size), total);
}

void CountedFree(void* block, void* total) {
  *static_cast<std::size_t*>(total) -= BlockBytes(block);
  std::free(block);
}

void* CountedRealloc(void* block, std::size_t size, void* total) {
  const std::size_t before = BlockBytes(block);
  void* const resized = std::realloc(block, size);
  if (resized != nullptr || size == 0) *static_cast<std::size_t*>(total) -= before;
  return CountBlock(resized, total);
}

}  // namespace

Http2Allocator::Http2Allocator()
    : functions_{&bytes_, CountedMalloc, CountedFree, CountedCalloc, CountedRealloc} {}

}  // namespace sluice::net
