#include "store/packing/text_packer.h"

#include <lz4.h>

#include <algorithm>

#include "base/check.h"
#include "store/packing/zstd_library.h"

namespace torc {
namespace {

ZSTD_DCtx* UnpackingContext() {
  thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context = [] {
    std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> made(ZSTD_createDCtx(), ZSTD_freeDCtx);
    TORC_CHECK(made != nullptr, "a context fits");
    ZSTD_DCtx_setParameter(made.get(), ZSTD_d_format, ZSTD_f_zstd1_magicless);
    return made;
  }();
  return context.get();
}

}  // namespace

void TextPacker::FreeContext::operator()(ZSTD_CCtx* context) const {
  ZSTD_freeCCtx(context);
}

TextPacker::Held::iterator TextPacker::Find(DictionaryId dictionary, PackingEffort effort) {
  return std::ranges::find_if(held_, [&](const std::shared_ptr<MatchTables>& held) {
    return held->dictionary.id() == dictionary && held->effort == effort;
  });
}

std::shared_ptr<MatchTables> TextPacker::Hold(DictionaryId dictionary, PackingEffort effort) {
  if (held_.size() == MatchTables::kHeldMax) held_.erase(held_.begin());
  return held_.emplace_back(std::make_shared<MatchTables>(DictionaryRef(dictionary), effort));
}

bool TextPacker::HasTables(DictionaryId dictionary, PackingEffort effort) {
  const auto found = Find(dictionary, effort);
  return dictionary < kFirstDictionary || (found != held_.end() && (*found)->is_built);
}

std::function<void()> TextPacker::BuilderOfTables(DictionaryId dictionary, PackingEffort effort) {
  if (Find(dictionary, effort) != held_.end()) return {};
  return [held = Hold(dictionary, effort)] { held->Build(); };
}

ZSTD_CCtx* TextPacker::ContextFor(DictionaryId dictionary, PackingEffort effort) {
  if (context_ == nullptr) {
    context_.reset(ZSTD_createCCtx_advanced(kZstdMemoryInTransit));
    TORC_CHECK(context_ != nullptr, "a context fits");
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_format, ZSTD_f_zstd1_magicless);
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_contentSizeFlag, 0);
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_dictIDFlag, 0);
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_stableInBuffer, 1);
  }
  ZSTD_CCtx_reset(context_.get(), ZSTD_reset_session_only);
  // A dictionary's tables have a level of their own.
  const int level = effort == PackingEffort::kQuick ? 1 : 5;
  ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, level);
  // For a long text that level would clear megabytes of tables first.
  ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_hashLog, effort == PackingEffort::kQuick ? 0 : 16);
  if (dictionary == kZstdAlone) {
    ZSTD_CCtx_refCDict(context_.get(), nullptr);
    return context_.get();
  }
  const auto found = Find(dictionary, effort);
  if (found != held_.end() && (*found)->is_built) {
    std::rotate(found, found + 1, held_.end());
  } else {
    if (found != held_.end()) held_.erase(found);  // another thread is building them
    Hold(dictionary, effort)->Build();
  }
  ZSTD_CCtx_refCDict(context_.get(), held_.back()->tables.get());
  return context_.get();
}

void TextPacker::DropRetired() {
  std::erase_if(held_, [](const auto& held) { return held->dictionary->is_retired(); });
}

void TextPacker::Begin(std::string_view text, DictionaryId dictionary, PackingEffort effort) {
  ZSTD_CCtx_setPledgedSrcSize(ContextFor(dictionary, effort), text.size());
  text_ = text;
  done_bytes_ = 0;
}

bool TextPacker::AppendPart(size_t part_bytes, std::string* out) {
  ZSTD_inBuffer part{text_.data(), std::min(text_.size(), done_bytes_ + part_bytes), done_bytes_};
  const bool is_last = part.size == text_.size();
  const size_t from = out->size();
  const size_t end = from + ZSTD_compressBound(part.size - part.pos);
  out->resize_and_overwrite(end, [&](char* begin, size_t /*size*/) {
    ZSTD_outBuffer room{begin, end, from};
    const size_t left_bytes =
        ZSTD_compressStream2(context_.get(), &room, &part, is_last ? ZSTD_e_end : ZSTD_e_flush);
    TORC_CHECK(left_bytes == 0, "there is room for any text");
    return room.pos;
  });
  done_bytes_ = part.size;
  return is_last;
}

void TextPacker::Append(std::string_view text, DictionaryId dictionary, PackingEffort effort,
                        std::string* out) {
  if (dictionary != kLz4Alone) {
    Begin(text, dictionary, effort);
    AppendPart(text.size(), out);
    return;
  }
  const size_t from = out->size();
  const int room_bytes = LZ4_compressBound(static_cast<int>(text.size()));
  out->resize_and_overwrite(
      from + static_cast<size_t>(room_bytes), [&](char* begin, size_t /*size*/) {
        const int bytes = LZ4_compress_default(text.data(), begin + from,
                                               static_cast<int>(text.size()), room_bytes);
        TORC_CHECK(bytes > 0, "there is room for any text");
        return from + static_cast<size_t>(bytes);
      });
}

[[gnu::noinline]] void TextPacker::Unpack(std::string_view packed, DictionaryId dictionary,
                                          char* to, size_t text_bytes) {
  size_t bytes = 0;
  if (dictionary == kLz4Alone) {
    bytes = static_cast<size_t>(LZ4_decompress_safe(
        packed.data(), to, static_cast<int>(packed.size()), static_cast<int>(text_bytes)));
  } else {
    bytes = ZSTD_decompress_usingDDict(
        UnpackingContext(), to, text_bytes, packed.data(), packed.size(),
        dictionary == kZstdAlone ? nullptr : Dictionary::Of(dictionary)->for_unpacking());
  }
  TORC_CHECK(bytes == text_bytes, "what was packed here is unpacked here");
}

}  // namespace torc
