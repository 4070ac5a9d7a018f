#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests of the rules in tools/tidy."""

import importlib.machinery
import importlib.util
import pathlib
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
LOADER = importlib.machinery.SourceFileLoader("tidy", str(HERE / "tidy"))
tidy = importlib.util.module_from_spec(importlib.util.spec_from_loader("tidy", LOADER))
LOADER.exec_module(tidy)

HEAD = "// SPDX-License-Identifier: Apache-2.0\n"
MARKER = "TO" + "DO"


def findings(files, rule):
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        for name, text in files.items():
            path = root / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
        return tidy.check(root, [rule])[1]


class TidyTest(unittest.TestCase):
    def assert_found(self, files, rule, text):
        found = findings(files, rule)
        self.assertEqual(len(found), 1, found)
        self.assertIn(text, found[0])

    def assert_clean(self, files, rule):
        self.assertEqual(findings(files, rule), [])

    def test_core_may_include_base_only(self):
        self.assert_found({"src/core/a.cc": '#include "sluice/env/clock.h"\n'}, "include-direction",
                          "core may not include env")
        self.assert_clean({"src/core/a.cc": '#include "base/text.h"\n'}, "include-direction")

    def test_a_public_header_belongs_to_its_module(self):
        self.assert_found({"src/core/a.cc": '#include "sluice/env/clock.h"\n'}, "include-direction",
                          "core may not include env")
        self.assert_found({"include/sluice/a.h": '#include "sluice/env/clock.h"\n'}, "include-direction",
                          "base includes env")
        self.assert_clean({"src/core/a.cc": '#include "sluice/status.h"\n',
                           "include/sluice/env/a.h": '#include "sluice/time.h"\n'}, "include-direction")

    def test_a_public_header_includes_installed_headers_only(self):
        for name in ("include/sluice/a.h", "lib/sink/include/sluice/sink/a.h"):
            self.assert_found({name: '#include "base/text.h"\n'}, "public-header", "not installed")
            self.assert_clean({name: '#include <string>\n#include "absl/time/time.h"\n#include "sluice/time.h"\n'},
                              "public-header")
        self.assert_clean({"lib/sink/src/a.h": '#include "base/text.h"\n'}, "public-header")

    def test_an_include_does_not_point_up(self):
        self.assert_found({"src/store/a.cc": '#include "engine/lane.h"\n'}, "include-direction", "lies above")
        self.assert_clean({"src/engine/a.cc": '#include "store/store.h"\n'}, "include-direction")

    def test_modules_of_one_layer_form_no_circle(self):
        found = findings({"src/log/a.h": '#include "store/a.h"\n', "src/store/a.h": '#include "log/a.h"\n'},
                         "include-direction")
        self.assertEqual(len(found), 2, found)
        self.assertIn("include each other", found[0])

    def test_libraries_are_layers_too(self):
        rule = "include-direction"
        self.assert_found({"lib/gcp/src/a.cc": '#include "sluice/sink/a.h"\n'}, rule, "lib/gcp may not include lib/sink")
        self.assert_found({"src/sink_runner/a.cc": '#include "core/a.h"\n'}, rule, "sink_runner may not include core")
        self.assert_found({"src/admin/a.cc": '#include "sink_runner/a.h"\n'}, rule, "lies above")
        self.assert_found({"lib/new/a.cc": ""}, rule, "no known module")
        self.assert_clean({"src/sink_runner/a.cc": '#include "sluice/sink/a.h"\n', "src/cli/a.cc": '#include "sink_runner/a.h"\n'},
                          rule)

    def test_a_folder_of_the_runner_includes_only_earlier_ones(self):
        rule = "runner-folders"
        self.assert_found({"src/sink_runner/sources/a.cc": '#include "sink_runner/run/a.h"\n'}, rule, "may not include")
        self.assert_found({"src/sink_runner/a.cc": ""}, rule, "belongs in one of the folders")
        self.assert_clean({"src/sink_runner/run/a.cc": '#include "sink_runner/sources/a.h"\n',
                           "src/sink_runner/options/a_test.cc": '#include "sink_runner/run/a.h"\n'}, rule)

    def test_public_headers_of_a_library_include_none_of_its_sources(self):
        header = "lib/sink/include/sluice/sink/a.h"
        for include, source in (("blank.h", "lib/sink/src/blank.h"), ("staged/b.h", "lib/sink/src/staged/b.h")):
            self.assert_found({header: f'#include "{include}"\n', source: ""}, "include-direction",
                              "include/ must not include")
        self.assert_clean({"lib/sink/src/a.cc": '#include "blank.h"\n', "lib/sink/src/blank.h": ""}, "include-direction")

    def test_a_cycle_of_includes_is_reported_once_with_all_its_files(self):
        rule = "include-cycle"
        files = {"src/log/a.h": '#include "log/b.h"\n', "src/log/b.h": "", "src/log/b.cc": '#include "log/c.h"\n',
                 "src/log/c.h": '#include "log/a.h"\n'}
        self.assert_found(files, rule, "a -> b -> c -> a")
        self.assert_clean({**files, "src/log/c.h": ""}, rule)

    def test_only_files_of_one_folder_form_a_cycle(self):
        rule = "include-cycle"
        self.assert_clean({"src/log/a.h": '#include "log/x/b.h"\n', "src/log/x/b.h": '#include "log/a.h"\n'}, rule)
        self.assert_found({"sim/a.h": '#include "sim/b.h"\n', "sim/b.h": '#include "sim/a.h"\n'}, rule, "a -> b -> a")
        self.assert_found({"lib/sink/include/sluice/sink/a.h": '#include "sluice/sink/b.h"\n',
                           "lib/sink/include/sluice/sink/b.h": "",
                           "lib/sink/src/b.cc": '#include "sluice/sink/a.h"\n'}, rule, "a -> b -> a")

    def test_a_test_may_include_helpers_of_its_module(self):
        self.assert_clean({"src/log/a.h": "", "src/log/a_test.cc": '#include "log/a_testing.h"\n',
                           "src/log/a_testing.h": '#include "log/a.h"\n'}, "include-cycle")

    def test_documents_that_a_reader_does_not_have_are_not_cited(self):
        for text in ("// Throttling (sp" "ec 4.2).\n", "// see ../sha" "red/x.md\n", "TEST(Suite, C1" "2_Name) {\n",
                     "TEST(Suite, Name) {  // " "[12]\n"):
            self.assert_found({"src/a/a.cc": text}, "self-contained", "not in the repository")
        self.assert_clean({"src/a/a.cc": "// RFC 9110 section 5; the specification of Avro.\n"}, "self-contained")

    def test_the_page_of_differences_is_what_its_tests_say(self):
        def suite(doc):
            return f'class A:\n    """Topic"""\n    def test_a(self):\n        """{doc}"""\n'
        known = suite("About\n        Google: does\n          this.\n        Sluice: does that.\n        ")
        files = {tidy.differences.KNOWN: known, tidy.differences.STRICT: "",
                 tidy.differences.ASKED: suite("Who?\n        Sluice: a | b\n        ")}
        page = tidy.differences.page_of(files.get)
        self.assertIn("\n## Topic\n", page)
        self.assertIn("| About | does this | does that |\n", page)
        self.assertIn("| Who? | a \\| b |\n", page)
        rule = "differences-page"
        self.assert_clean({**files, tidy.differences.PAGE: page}, rule)
        self.assert_found(files, rule, "run tools/differences.py --write")
        self.assert_found({**files, tidy.differences.PAGE: page.replace("does that", "does this")}, rule,
                          "run tools/differences.py --write")
        for silent in ("", "About", "About\n        Google: this", "Sluice: this\n        Google: that"):
            self.assert_found({**files, tidy.differences.KNOWN: suite(silent)}, rule, "needs a docstring")

    def test_product_code_includes_no_test_code(self):
        self.assert_found({"src/log/a.cc": '#include "sim/world.h"\n'}, "include-direction", "must not include")

    def test_calls_to_the_outside_world_are_for_env(self):
        for call in ("std::chrono::system_clock::now()", "time(nullptr)", "std::rand()", "absl::Now()",
                     "std::this_thread::sleep_for(x)", "usleep(10)", "std::getenv(\"X\")"):
            self.assert_found({"src/engine/a.cc": f"auto x = {call};\n"}, "banned-call", "only src/env may")
            self.assert_clean({"src/env/a.cc": f"auto x = {call};\n"}, "banned-call")

    def test_words_in_comments_and_names_are_no_calls(self):
        self.assert_clean({"src/engine/a.cc": "// never sleep(1) here\nauto y = create_time(0); z.time(0);\n"},
                          "banned-call")

    def test_tests_may_do_what_their_place_needs(self):
        deadline = "auto x = std::chrono::system_clock::now();\n"
        self.assert_clean({"src/front/a_test.cc": deadline}, "banned-call")
        self.assert_found({"src/core/a_test.cc": deadline}, "banned-call", "clock")
        self.assert_clean({"src/log/a_test.cc": 'x = getenv("SLUICE_SOAK_ROUNDS");\n'}, "banned-call")
        self.assert_found({"src/log/a_test.cc": 'x = getenv("DBG");\n'}, "banned-call", "environment")
        self.assert_found({"src/log/a_test.cc": "sleep(1);\n"}, "banned-call", "sleeps")

    def test_settings_enter_through_the_command_line(self):
        self.assert_clean({"src/cli/a.cc": 'x = std::getenv("X");\n'}, "banned-call")

    def test_an_excuse_needs_a_reason(self):
        line = 'auto x = getenv("X");  // tidy: allow(banned-call)'
        self.assert_clean({"src/engine/a.cc": line + " read once at start\n"}, "banned-call")
        self.assert_found({"src/engine/a.cc": line + "\n"}, "banned-call", "environment")

    def test_the_deterministic_modules_read_no_clock_at_all(self):
        call = "auto x = std::chrono::steady_clock::now();\n"
        self.assert_found({"src/log/a.cc": call}, "banned-call", "argument")
        self.assert_clean({"src/dispatch/a.cc": call}, "banned-call")

    def test_sources_name_their_licence(self):
        self.assert_found({"src/base/a.cc": "int x;\n"}, "licence-line", "SPDX")
        self.assert_clean({"src/base/a.cc": HEAD}, "licence-line")

    def test_headers_are_guarded(self):
        self.assert_found({"src/base/a.h": HEAD}, "pragma-once", "pragma once")
        self.assert_clean({"src/base/a.h": HEAD + "#pragma once\n"}, "pragma-once")

    def test_open_ends_have_a_number(self):
        self.assert_found({"src/base/a.cc": f"// {MARKER}: later\n"}, "marker", "issue number")
        self.assert_clean({"src/base/a.cc": f"// {MARKER}(#12): later\n"}, "marker")

    def test_long_files_are_named(self):
        self.assert_found({"src/base/a.cc": "\n" * 801}, "file-length", "801 lines")
        self.assert_clean({"src/base/a.cc": "\n" * 800}, "file-length")

    def test_machine_paths_are_named(self):
        self.assert_found({"docs/a.md": "see /home/" + "ann/x\n"}, "machine-path", "only this machine")
        self.assert_clean({"docs/a.md": "see docs/work/x\n"}, "machine-path")

    def test_a_lock_file_has_no_addresses(self):
        self.assert_found({"package-lock.json": '{"resolved": "x"}\n'}, "machine-path", "resolved")

    def test_an_unlisted_test_is_found(self):
        files = {"src/base/a_test.cc": HEAD, "src/base/CMakeLists.txt": "b_a_test.cc\n"}
        self.assert_found(files, "test-registered", "never runs")
        self.assert_clean({"src/core/x/a_test.cc": HEAD, "src/core/CMakeLists.txt": "x/a_test.cc\n"},
                          "test-registered")

    def test_an_unlisted_decision_is_found(self):
        self.assert_found({"docs/adr/0001-a.md": "x\n"}, "decision-listed", "not listed")

    def test_a_broken_link_is_found(self):
        self.assert_found({"docs/a.md": "[b](b.md)\n"}, "document-link", "does not exist")
        self.assert_clean({"docs/a.md": "[b](../b.md#part) [c](https://example.com)\n", "b.md": "\n"},
                          "document-link")


class Phrase(unittest.TestCase):
    def test_a_phrase_is_refused_with_the_term_to_use(self):
        self.assertEqual(findings({"docs/a.md": "A call\nis Under way.\n"}, "phrase"),
                         ["docs/a.md:2: says 'under way'; write: in flight, in progress [phrase]"])
        self.assertEqual(len(findings({"src/base/a.cc": 'Error("it is no JSON");\n'}, "phrase")), 1)

    def test_ordinary_uses_of_the_same_words_pass(self):
        text = "There is no file. It is no longer valid.\nfor good in values:\n"
        self.assertEqual(findings({"docs/a.md": text}, "phrase"), [])


class PlainMutex(unittest.TestCase):
    def test_product_code_needs_the_annotated_mutex(self):
        self.assertEqual(findings({"lib/gcp/src/a.h": "std::mutex mutex_;\n"}, "plain-mutex"),
                         ["lib/gcp/src/a.h:1: uses std::mutex; see sluice/env/mutex.h [plain-mutex]"])

    def test_only_tests_may_use_the_standard_types(self):
        files = {"src/log/a_test.cc": "std::mutex mutex;\n", "src/log/a.h": "std::condition_variable_any changed_;\n"}
        self.assertEqual(findings(files, "plain-mutex"),
                         ["src/log/a.h:1: uses std::condition_variable_any; see sluice/env/mutex.h [plain-mutex]"])


class FmtJoin(unittest.TestCase):
    def test_needs_its_header(self):
        files = {"src/log/a.cc": "fmt::join(a, b);\n", "src/log/b.cc": "#include <fmt/ranges.h>\nfmt::join(a, b);\n"}
        self.assertEqual(findings(files, "fmt-join"),
                         ["src/log/a.cc:1: uses fmt::join without including <fmt/ranges.h> [fmt-join]"])

    def test_command_groups_do_not_include_each_other(self):
        files = {"src/cli/work/a.cc": '#include "cli/common/a.h"\n#include "cli/remote/a.h"\n',
                 "src/cli/main.cc": '#include "cli/remote/a.h"\n'}
        self.assertEqual(findings(files, "command-modules"),
                         ["src/cli/work/a.cc:2: cli/work may not include cli/remote/a.h [command-modules]"])

    def test_the_internals_of_protobuf_are_refused(self):
        self.assertEqual(len(findings({"src/log/a.cc": "using google::protobuf::internal::X;\n"}, "private-api")), 1)


class OldVersion(unittest.TestCase):
    def found_in(self, name: str, text: str) -> list[str]:
        files = {"CMakeLists.txt": "project(sluice VERSION 0.10.0 LANGUAGES CXX)\n",
                 "CHANGELOG.md": "## 0.11.0, May\n## 0.10.0, April\n## 0.9.0, March\n", name: text}
        return findings(files, "old-version")

    def test_a_page_for_users_names_no_old_version(self) -> None:
        for name in "README.md", "SECURITY.md", "docs/guides/a.md", "lib/README.md", "packaging/npm/README.md":
            for text in "Since 0.9.0.", "v0.9.0", "sluice-0.9.0.jar":
                self.assertEqual(self.found_in(name, f"# A\n{text}\n"), [
                    f"{name}:2: names the old version 0.9.0; update it, or move the fact to the upgrade steps [old-version]"])

    def test_other_numbers_are_allowed(self) -> None:
        self.assertEqual(self.found_in("docs/a.md", "0.10.0, 0.11.0, 0.8.5, 10.9.0, 10.0.9.0 and 0.9.0.1\n"), [])

    def test_upgrade_steps_formats_and_pages_for_developers_may_name_one(self) -> None:
        for name in "docs/operations/upgrade-steps.md", "docs/format/log.md", "docs/adr/0001-a.md", "CONTRIBUTING.md":
            self.assertEqual(self.found_in(name, "0.9.0\n"), [])

    def test_a_line_can_be_excused(self) -> None:
        self.assertEqual(self.found_in("docs/a.md", "httptools 0.9.0 <!-- tidy: allow(old-version) not ours -->\n"), [])


if __name__ == "__main__":
    unittest.main()
