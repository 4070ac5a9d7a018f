# Shortcuts for CMake, ctest and tools/. `make help` lists the targets.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

JOBS ?= $(shell nproc)
SLUICE_SOAK_SEEDS ?= 10000
SLUICE_SOAK_ROUNDS ?= 50
SLUICE_SOAK_SINK_ROUNDS ?= 100
SLUICE_SOAK_CLUSTER_ROUNDS ?= 100
SLUICE_SOAK_NODE_SECONDS ?= 7200
SLUICE_SOAK_JAVA_SECONDS ?= 600
SLUICE_SOAK_BURN_IN_SECONDS ?= 600
SLUICE_SOAK_FUZZ_SECONDS ?= 60
# Arguments for `make run`, `make demo`, `make flink-example`, `make check`, `make lint` and `make bench`.
ARGS ?=

PRESETS := dev asan-ubsan asan-ubsan-core tsan
# `make test` builds and runs these unit tests only with the sanitizers; `make soak` also without.
SANITIZED_TESTS := build-asan-ubsan-core/unit_tests.txt
# Shows the output of a command only if it fails.
quietly = output=$$($(1) 2>&1) || { echo "$$output"; exit 1; }
# From version 3.29 on, ctest would share the two job slots of `make test` instead of using those of its preset.
ctest = MAKEFLAGS= ctest
# Selects the tools of conda-forge, if tools/bootstrap has installed them instead of the distribution's.
toolchain = source .deps/toolchain.sh

.PHONY: $(PRESETS:%=configure-%) $(PRESETS:%=run-%) run-unsanitized build-sanitized
.PHONY: help bootstrap build server release packages run demo flink-example check test test-dev test-asan-ubsan test-tsan benchmarks soak bench format lint clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

bootstrap: ## install the missing dependencies of the build and the tests
	@command -v python3 >/dev/null || tools/bootstrap server
	@tools/test-times run "installation" tools/bootstrap

build: bootstrap ## build server and tests; leaves build/sluice
	@$(MAKE) configure-dev
	@cmake --build --preset dev -j $(JOBS)

release: ## build the server without debug information; leaves build-release/sluice
	@tools/bootstrap server
	@$(toolchain); cmake --preset release && cmake --build --preset release -j $(JOBS) --target sluice

packages: ## build all packages for x86-64 and arm64, with checksums, in dist/
	@tools/bootstrap release
	@JOBS=$(JOBS) packaging/release dist

# Keeps a build folder that `make build` has configured.
server:
	@tools/bootstrap server
	@$(toolchain); [ -f build/build.ninja ] || $(call quietly,cmake --preset server)
	@$(toolchain); cmake --build build -j $(JOBS) --target sluice

run: server ## start the server on 127.0.0.1:8085 with docs/examples/quickstart.yaml
	@exec build/sluice serve --config docs/examples/quickstart.yaml $(ARGS)

demo: server ## send 1,000 orders through a queue limited to 100 per second and watch them arrive
	@tools/bootstrap demo
	@exec .deps/venv/bin/python tools/demo/run --server build/sluice $(ARGS)

flink-example: server ## run an example for Apache Flink; ARGS=sql and ARGS=kafka for the others
	@tools/bootstrap flink
	@$(if $(filter kafka,$(ARGS)),tools/bootstrap kafka)
	@cmake --build build -j $(JOBS) --target sluice_sink_bridge
	@exec flink/run example $(ARGS)

check: bootstrap ## build, test, format and lint what differs from main; takes minutes
	@$(MAKE) configure-dev
	@MAKEFLAGS= tools/check --jobs $(JOBS) $(ARGS)

test: ## everything a change must pass: checks, tests, sanitizers
	@tools/test-times clear
	@$(MAKE) bootstrap
	@tools/test-times run "configuration" $(MAKE) -j 3 configure-dev configure-asan-ubsan-core configure-tsan
	@tools/test-times run "build" cmake --build --preset dev -j $(JOBS) \
	  --target programs $$(grep -vxFf $(SANITIZED_TESTS) build/unit_tests.txt)
	@tools/test-times run "tests, and beside them the builds with sanitizers" $(MAKE) -j 2 run-unsanitized build-sanitized
	@tools/test-times run "tests with sanitizers" $(MAKE) -j 2 --output-sync run-asan-ubsan-core run-tsan
	@echo "make test: all three builds passed"
	@tools/test-times report

test-dev: build ## checks and all tests of the ordinary build
	@$(MAKE) run-dev

test-asan-ubsan: bootstrap ## all C++ tests and the fuzz corpus with address and undefined behaviour sanitizers
test-tsan: bootstrap ## unit tests with the thread sanitizer
test-asan-ubsan test-tsan: test-%:
	@$(MAKE) configure-$*
	@cmake --build --preset $* -j $(JOBS)
	@$(MAKE) run-$*

# The steps of the targets above, named after CMake's presets.
$(PRESETS:%=configure-%): configure-%:
	@$(call quietly,cmake --preset $*)

$(PRESETS:%=run-%): run-%:
	@$(ctest) --preset $*

run-unsanitized:
	@$(ctest) --preset dev --exclude-regex "^($$(paste -sd '|' $(SANITIZED_TESTS)))$$"

# Tests wait much of their time. These compilers get only the CPU time that no other process wants.
build-sanitized:
	@$(call quietly,chrt --idle 0 cmake --build --preset asan-ubsan-core -j $(JOBS))
	@$(call quietly,chrt --idle 0 cmake --build --preset tsan -j $(JOBS))

benchmarks: build ## build the programs that bench/run needs
	@cmake --build build -j $(JOBS) --target benchmarks

soak: benchmarks ## the long tests; the variables SLUICE_SOAK_* in this file set their length
	@tools/bootstrap rust
	@tools/bootstrap terraform
	@tools/bootstrap release
	@SLUICE_SOAK_SEEDS=$(SLUICE_SOAK_SEEDS) SLUICE_SOAK_ROUNDS=$(SLUICE_SOAK_ROUNDS) \
	  SLUICE_SOAK_SINK_ROUNDS=$(SLUICE_SOAK_SINK_ROUNDS) SLUICE_SOAK_NODE_SECONDS=$(SLUICE_SOAK_NODE_SECONDS) \
	  SLUICE_SOAK_JAVA_SECONDS=$(SLUICE_SOAK_JAVA_SECONDS) SLUICE_SOAK_CLUSTER_ROUNDS=$(SLUICE_SOAK_CLUSTER_ROUNDS) \
	  SLUICE_SOAK_BURN_IN_SECONDS=$(SLUICE_SOAK_BURN_IN_SECONDS) ctest --preset soak
	@$(MAKE) test-asan-ubsan
	@fuzz/run --seconds $(SLUICE_SOAK_FUZZ_SECONDS) --jobs $(JOBS) --no-update

bench: benchmarks ## run the benchmarks and compare with similar servers
	@tools/bootstrap bench
	@exec bench/run --build build $(ARGS)

format: ## format the C++ files and the Java files of flink/
	@tools/format

lint: build ## run clang-tidy and Error Prone; ARGS=--changed: only the changed C++ files
	@tools/lint $(ARGS)
	@flink/run lint

clean: ## remove the build folders, but keep downloads
	@rm -rf build build-{incremental,release,portable,arm64,arm64-tests,asan-ubsan,asan-ubsan-core,tsan}
