# Shortcuts for CMake, ctest and tools/. `make help` lists the targets.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory
# Where tools/bootstrap puts the compilers and runtimes that this machine lacks.
export PATH := $(CURDIR)/.deps/toolchain/bin:$(PATH)

JOBS ?= $(shell nproc)
# How many tests `make test` runs at a time: one more than there are cores, because tests often wait, but from 3 to 8.
TEST_JOBS ?= $(shell echo $$(($(JOBS) < 3 ? 3 : $(JOBS) < 8 ? $(JOBS) + 1 : 8)))
SLUICE_SOAK_SEEDS ?= 10000
SLUICE_SOAK_ROUNDS ?= 50
SLUICE_SOAK_SINK_ROUNDS ?= 100
SLUICE_SOAK_CLUSTER_ROUNDS ?= 100
SLUICE_SOAK_NODE_SECONDS ?= 7200
SLUICE_SOAK_JAVA_SECONDS ?= 600
SLUICE_SOAK_BURN_IN_SECONDS ?= 600
SLUICE_SOAK_FUZZ_SECONDS ?= 60
# Arguments for `make run`, `make demo`, `make flink-example`, `make check`, `make lint`, `make test-newest-clients` and `make bench`.
ARGS ?=

PRESETS := dev asan-ubsan asan-ubsan-core tsan
# The suites of tools/suites.py that `make test` leaves out.
SUITES := lint simulation libraries clients flink cluster browser packages manual
export CMAKE_BUILD_PARALLEL_LEVEL := $(JOBS)
# Shows the output of a command only if it fails.
quietly = output=$$($(1) 2>&1) || { echo "$$output"; exit 1; }
# A step that the later ones need, a step after whose failure they still run, and a part of a step.
timed = tools/test-report time
tried = tools/test-report try
part = tools/test-report part
# Tests wait much of their time. A build or a linter beside them gets only the CPU time that no other process wants.
when_idle = MAKEFLAGS= chrt --idle 0
# Selects the tools of conda-forge, if tools/bootstrap has installed them instead of the distribution's.
toolchain = source .deps/toolchain.sh

.PHONY: $(PRESETS:%=configure-%) $(PRESETS:%=run-%) $(SUITES:%=test-%) run-server run-rest install-rest prepare
.PHONY: build-unit build-simulation build-sanitized lint-and-build-sanitized
.PHONY: test-all test-dist test-newest-clients test-rest test-sanitizers soak-simulations soak-tests soak-systems soak-sanitizers
.PHONY: help bootstrap build server release packages run demo flink-example check test test-dev test-asan-ubsan test-tsan benchmarks soak bench manual format lint coverage clean

# Lists the targets that have a description after `##`, under the headings that follow `##@`.
help:
	@awk -F ':.*## ' '/^##@ / { printf "%s%s\n", gap, substr($$0, 5); gap = "\n" } \
	  /^[a-z-]+:.*## / { printf "  make %-17s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

##@ Start here

run: server ## start the server on 127.0.0.1:8085 with docs/examples/quickstart.yaml
	@exec build/sluice serve --config docs/examples/quickstart.yaml $(ARGS)

demo: server ## send webhooks to three customers while one is down, and look at the console
	@tools/bootstrap demo
	@exec .deps/venv/bin/python tools/demo/run --server build/sluice $(ARGS)

# Only the full unity build finds file-local names that clash, so this puts back the files that `make check` took out.
test: export CONFIGURE_OPTIONS := -DSLUICE_EDITED_FILES=
test: prepare ## static checks, unit tests, a short simulation, and the server with Google's Python clients
	@$(tried) "format and type checks" tools/run-suites test static --jobs $(TEST_JOBS)
	@$(tried) "build of the server" tools/run-suites build server
	@$(tried) "tests of the server, and beside them the build of the unit tests" $(MAKE) --keep-going -j 2 run-server build-unit
	@$(tried) --needs "build of the unit tests" "unit tests" tools/run-suites test unit --jobs $(TEST_JOBS)
	@tools/test-report print

check: prepare ## run the checks and tests that cover what differs from main
	@MAKEFLAGS= tools/check --jobs $(JOBS) $(ARGS)

format: ## format the C++ and Java files
	@tools/format

##@ Build

bootstrap: ## install the missing dependencies of the build and the tests
	@tools/bootstrap

build: bootstrap ## build server and tests; leaves build/sluice
	@$(MAKE) configure-dev
	@cmake --build --preset dev

release: ## build the server without debug information; leaves build-release/sluice
	@tools/bootstrap server
	@$(toolchain); cmake --preset release && cmake --build --preset release --target sluice

packages: ## build all packages for x86-64 and arm64, with checksums, in dist/
	@tools/bootstrap release
	@JOBS=$(JOBS) packaging/release dist

manual: ## build the manual as a web site; leaves build/manual/index.html
	@tools/bootstrap demo
	@.deps/venv/bin/python -B -m mkdocs build

clean: ## remove the build folders, but keep downloads
	@rm -rf build build-{incremental,coverage,release,portable,arm64,arm64-tests,asan-ubsan,asan-ubsan-core,tsan}

##@ Run what CI runs

test-all: test ## make test, and then the ten suites below
	@$(MAKE) test-rest

test-lint: ## clang-tidy on what differs from the last release, and the linters and type checks of JavaScript, Java, Go and the workflows
test-simulation: ## all simulators and the fuzz corpus
test-libraries: ## programs that use the consumer and work queue libraries
test-clients: ## Google's clients for Go, Java and Node.js, gcloud, and the protocols' own tests
test-flink: ## the sink for Apache Flink
test-cluster: ## clusters on Kafka and PostgreSQL, and shards
test-browser: ## the console in Chromium, and all clients behind nginx and HAProxy
test-packages: ## the packages, the installed libraries and the alert rules
test-manual: ## the commands of the README and the guides
$(SUITES:%=test-%): test-%: prepare
	@$(timed) "installation for $*" tools/run-suites install $*
	@$(timed) "build for $*" tools/run-suites build $*
	@$(timed) "tests of $*" tools/run-suites test $*
	@tools/test-report print

test-sanitizers: prepare ## the core under the address, undefined behaviour and thread sanitizers
	@tools/bootstrap databases clang
	@$(timed) "builds with sanitizers" $(MAKE) build-sanitized
	@$(timed) "tests with sanitizers" $(MAKE) -j 2 --output-sync run-asan-ubsan-core run-tsan
	@tools/test-report print

##@ Run further checks

lint: build ## run clang-tidy and Error Prone; ARGS=--changed: only the changed C++ files
	@tools/lint $(ARGS)
	@flink/run lint

# The preset `coverage` selects the files. The random model tests are left out: without optimisation they take too long.
coverage: programs := access_test journal_test journal_rules_test core_test sink_test sink_runner_test engine_test engine_real_test server_test
coverage: ## list the lines that the unit tests miss in the modules that protect data and access
	@tools/bootstrap coverage
	@$(call quietly,cmake --preset coverage)
	@cmake --build build-coverage --target $(programs)
	@find build-coverage -name '*.gcda' -delete
	@ctest --test-dir build-coverage --output-on-failure -j $(JOBS) -R "^($$(tr ' ' '|' <<<'$(programs)'))$$"
	@.deps/venv/bin/gcovr --root . build-coverage | tee build-coverage/missed.txt

# Each set of libraries has had faults of its own against the real MinIO, Kafka and PostgreSQL, so no case may be skipped there.
test-dist: packaged := --binary build/packaged/usr/bin/sluice
test-dist: prepare ## the suites server, libraries and cluster against the packaged binary, as root after make packages
	@rm -rf build/packaged
	@dpkg-deb --extract dist/sluice_*_$$(dpkg --print-architecture).deb build/packaged
	@$(timed) "installation for libraries and cluster" tools/run-suites install libraries cluster
	@$(timed) "build of the tests' programs" tools/run-suites build server libraries cluster $(packaged)
	@$(timed) "tests of the server" tools/run-suites test server $(packaged)
	@$(timed) "tests of libraries and cluster" tools/run-suites test libraries cluster $(packaged) --no-skips
	@tools/test-report print

test-newest-clients: server ## the conformance tests of Python, Node.js and Go with the newest clients, instead of the pinned ones
	@tools/bootstrap go node
	@tools/test-newest-clients build/sluice $(ARGS)

test-asan-ubsan: ## all C++ tests and the real server under the address and undefined behaviour sanitizers
test-asan-ubsan test-tsan: test-%:
	@tools/bootstrap test databases clang $(if $(filter asan-ubsan,$*),go kafka)
	@$(MAKE) configure-$*
	@cmake --build --preset $*
	@$(MAKE) run-$*

# The checks and all tests of the ordinary build.
test-dev: build
	@$(MAKE) run-dev

##@ Run the long tests

soak: ## the long tests, which are the four targets below; the variables SLUICE_SOAK_* in this file set their length
	@tools/bootstrap server
	@tools/test-report clear
	@$(MAKE) soak-simulations
	@$(MAKE) soak-tests
	@$(MAKE) soak-systems
	@$(MAKE) soak-sanitizers
	@tools/test-report print

soak-simulations: ## the simulators with many seeds
soak-systems: ## the builds, the packages and the suites in new roots of Debian 12 and 13
soak-tests: ## all other long tests of the ordinary build
in_new_roots := _on_(bookworm|trixie)$$|^make_run_without_root$$
soak-simulations: selection := -R simulation
soak-systems: selection := -R '$(in_new_roots)'
soak-tests: selection := -E 'simulation|$(in_new_roots)'
soak-simulations soak-systems soak-tests: benchmarks
	@tools/bootstrap rust terraform release machine promtool
	@SLUICE_SOAK_SEEDS=$(SLUICE_SOAK_SEEDS) SLUICE_SOAK_ROUNDS=$(SLUICE_SOAK_ROUNDS) \
	  SLUICE_SOAK_SINK_ROUNDS=$(SLUICE_SOAK_SINK_ROUNDS) SLUICE_SOAK_NODE_SECONDS=$(SLUICE_SOAK_NODE_SECONDS) \
	  SLUICE_SOAK_JAVA_SECONDS=$(SLUICE_SOAK_JAVA_SECONDS) SLUICE_SOAK_CLUSTER_ROUNDS=$(SLUICE_SOAK_CLUSTER_ROUNDS) \
	  SLUICE_SOAK_BURN_IN_SECONDS=$(SLUICE_SOAK_BURN_IN_SECONDS) \
	  tools/test-report ctest $@ --preset soak $(selection)

soak-sanitizers: test-asan-ubsan ## test-asan-ubsan, and then each fuzzer
	@fuzz/run --seconds $(SLUICE_SOAK_FUZZ_SECONDS) --jobs $(JOBS) --no-update

##@ Try and measure

flink-example: server ## run an example for Apache Flink; ARGS=sql and ARGS=kafka for the others
	@tools/bootstrap flink
	@$(if $(filter kafka,$(ARGS)),tools/bootstrap kafka)
	@cmake --build build --target sluice_sink_bridge
	@exec flink/run example $(ARGS)

bench: benchmarks ## run the benchmarks and compare with similar servers
	@tools/bootstrap bench
	@exec bench/run --build build $(ARGS)

benchmarks: build ## build the programs that bench/run needs
	@cmake --build build --target benchmarks

# The steps of the targets above.

# Keeps a build folder that is configured with tests, but never lets a warning fail the build.
server:
	@tools/bootstrap server
	@$(toolchain); [ -f build/build.ninja ] || $(call quietly,cmake --preset server)
	@$(toolchain); ! grep -q '^SLUICE_WERROR:.*=ON' build/CMakeCache.txt || $(call quietly,cmake -B build -DSLUICE_WERROR=OFF)
	@$(toolchain); cmake --build build --target sluice

# The ten suites of `make test-all`, after `make test`. Together they keep the cores busier than one after the other.
test-rest:
	@$(timed) "installation for the other suites, and beside it the build of the simulators" $(MAKE) -j 2 install-rest build-simulation
	@$(timed) "build for the other suites" tools/run-suites build $(SUITES)
	@$(timed) "the other suites, and beside them lint and the builds with sanitizers" $(MAKE) -j 2 run-rest lint-and-build-sanitized
	@$(timed) "tests with sanitizers" $(MAKE) -j 2 --output-sync run-asan-ubsan-core run-tsan
	@tools/test-report print

prepare:
	@[ -z "$$(tools/missing-dependencies python3)" ] || tools/bootstrap server
	@tools/test-report clear
	@$(timed) "installation" tools/bootstrap test
	@$(timed) "configuration" $(MAKE) configure-dev

$(PRESETS:%=configure-%): configure-%:
	@$(call quietly,cmake --preset $* $(CONFIGURE_OPTIONS))

$(PRESETS:%=run-%): run-%:
	@tools/test-report ctest $* --preset $*

run-server:
	@$(part) --needs "build of the server" "tests of the server" tools/run-suites test server --jobs $(TEST_JOBS)

install-rest:
	@tools/run-suites install $(SUITES)

# The longest of these tests mostly wait, so it takes four at a time to keep two cores busy.
run-rest:
	@tools/run-suites test $(filter-out lint,$(SUITES)) --jobs 4

build-unit:
	@$(call quietly,$(when_idle) $(part) "build of the unit tests" tools/run-suites build unit)

build-simulation:
	@$(call quietly,$(when_idle) tools/run-suites build simulation)

# Lint comes first, because its checks have timeouts, and the tests of clusters leave most of the CPU free at the start.
lint-and-build-sanitized:
	@$(call quietly,$(when_idle) tools/run-suites test lint)
	@$(MAKE) build-sanitized

build-sanitized: configure-asan-ubsan-core configure-tsan
	@$(call quietly,$(when_idle) cmake --build --preset asan-ubsan-core)
	@$(call quietly,$(when_idle) cmake --build --preset tsan)
