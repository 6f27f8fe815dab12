#pragma once

// TextPacker: makes texts smaller, by Zstandard or LZ4. It keeps the library's working memory from
// one text to the next, up to 2 MB.
//
// A packed text is what the library made of it, without any header: whoever keeps it keeps its plain
// size and the DictionaryId. With Zstandard, the packed pieces of a text may follow one another.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "store/packing/dictionary.h"

struct ZSTD_CCtx_s;

namespace torc {

class TextPacker {
 public:
  // Appends the packed form of `text`, which may be longer than that.
  void Append(std::string_view text, DictionaryId dictionary, PackingEffort effort,
              std::string* out);

  // The same with Zstandard, a part at a time. The text stays where it is, and no other is packed meanwhile.
  void Begin(std::string_view text, DictionaryId dictionary, PackingEffort effort);
  // Returns true if that was the last part.
  bool AppendPart(size_t part_bytes, std::string* out);

  // Whoever needs a dictionary's tables builds them, unless another thread has run this.
  // Returns nothing if they have been asked for already.
  std::function<void()> BuilderOfTables(DictionaryId dictionary, PackingEffort effort);
  bool HasTables(DictionaryId dictionary, PackingEffort effort);

  // Lets go of dictionaries that are retired.
  void DropRetired();

  // `packed` is all that Append made of a text of `text_bytes`.
  static void Unpack(std::string_view packed, DictionaryId dictionary, char* to, size_t text_bytes);

 private:
  struct FreeContext {
    void operator()(ZSTD_CCtx_s* context) const;
  };
  using Held = std::vector<std::shared_ptr<MatchTables>>;

  ZSTD_CCtx_s* ContextFor(DictionaryId dictionary, PackingEffort effort);
  Held::iterator Find(DictionaryId dictionary, PackingEffort effort);
  std::shared_ptr<MatchTables> Hold(DictionaryId dictionary, PackingEffort effort);

  Held held_;              // the most recently used is last
  std::string_view text_;  // of Begin
  size_t done_bytes_ = 0;
  std::unique_ptr<ZSTD_CCtx_s, FreeContext> context_;
};

}  // namespace torc
