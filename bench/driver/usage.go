// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// clockTick is the unit of times in /proc/PID/stat (USER_HZ).
const clockTick = 10 * time.Millisecond

// A usage is what a server has consumed since its start, and its present memory.
type usage struct {
	cpu           time.Duration
	residentBytes int64
	diskReadBytes int64
}

// usageOf measures processes with all their descendants. The CPU time of a live process is exact. That of a process
// that has exited is taken from its parent, in clock ticks.
func usageOf(roots []int, withDiskReads bool) (total usage, err error) {
	for range 5 { // an attempt fails if a process exits during it
		if total, err = sumUsage(roots, withDiskReads); err == nil {
			break
		}
	}
	return total, err
}

func sumUsage(roots []int, withDiskReads bool) (usage, error) {
	pids, err := withDescendants(roots)
	if err != nil {
		return usage{}, err
	}
	var total usage
	var anonymousKiB, sharedKiB int64
	for _, pid := range pids {
		own, clockErr := cpuClock(pid)
		stat, statErr := readStat(pid)
		memory, memoryErr := readCounters(pid, "status")
		if err := errors.Join(clockErr, statErr, memoryErr); err != nil {
			return usage{}, err
		}
		total.cpu += own + stat.exitedChildrenCPU
		// Forked processes share anonymous pages, too. Reading the proportional size needs more permissions.
		if rollup, err := readCounters(pid, "smaps_rollup"); err == nil && len(pids) > 1 {
			anonymousKiB += rollup["Pss_Anon"]
		} else {
			anonymousKiB += memory["RssAnon"]
		}
		// The processes of a server map the same program and shared buffers, so only the largest mapping counts.
		sharedKiB = max(sharedKiB, memory["RssFile"]+memory["RssShmem"])
		if withDiskReads {
			io, err := readCounters(pid, "io")
			if err != nil {
				return usage{}, err
			}
			total.diskReadBytes += io["read_bytes"]
		}
	}
	total.residentBytes = (anonymousKiB + sharedKiB) << 10
	return total, nil
}

// cpuClock returns the CPU time of all threads of a process, including those that have exited.
func cpuClock(pid int) (time.Duration, error) {
	clock := int32(^pid<<3 | 2) // what clock_getcpuclockid(3) returns on Linux
	var now unix.Timespec
	if err := unix.ClockGettime(clock, &now); err != nil {
		return 0, fmt.Errorf("CPU clock of process %d: %w", pid, err)
	}
	return time.Duration(now.Nano()), nil
}

func withDescendants(roots []int) ([]int, error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}
	children := map[int][]int{}
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			if stat, err := readStat(pid); err == nil {
				children[stat.parent] = append(children[stat.parent], pid)
			}
		}
	}
	pids := slices.Clone(roots)
	for i := 0; i < len(pids); i++ {
		pids = append(pids, children[pids[i]]...)
	}
	slices.Sort(pids)
	return slices.Compact(pids), nil
}

type processStat struct {
	parent            int
	exitedChildrenCPU time.Duration
}

func readStat(pid int) (processStat, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return processStat{}, err
	}
	// The fields after the command name, which may contain any character. proc(5) numbers the first of them 3.
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(fields) < 15 {
		return processStat{}, fmt.Errorf("/proc/%d/stat has too few fields", pid)
	}
	parent, parentErr := strconv.Atoi(fields[4-3])
	user, userErr := strconv.Atoi(fields[16-3])
	system, systemErr := strconv.Atoi(fields[17-3])
	return processStat{parent, time.Duration(user+system) * clockTick}, errors.Join(parentErr, userErr, systemErr)
}

// readCounters returns the lines of the form "name: number" in a file of /proc/PID.
func readCounters(pid int, file string) (map[string]int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	if err != nil {
		return nil, err
	}
	counters := map[string]int64{}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) >= 2 {
			if value, err := strconv.ParseInt(fields[1], 10, 64); err == nil {
				counters[strings.TrimSuffix(fields[0], ":")] = value
			}
		}
	}
	return counters, nil
}
