# shellcheck shell=bash disable=SC2154
# tests/runner/phases.sh - the runs of ./test that have several phases.  ./test defines the builds and the single phases.

readonly supplement_budget_s=360 # for the process tests
readonly changed_fuzz_s=100      # for all chosen fuzzers together

phase() { # TITLE COMMAND…
	local began=$SECONDS
	"${@:2}"
	echo "time: $1 took $((SECONDS - began)) s" | tee -a "$times"
}

# The process tests wait more than they work, so the fuzzers and the seeds run beside them.
start_process_tests() { # BUILD [ARGUMENT…]
	real_log=$1/real.log
	logs+=("$real_log")
	echo "the process tests write to ${real_log#"$PWD"/}"
	POSTHORN=$1/main/posthorn tests/real "${@:2}" >"$real_log" 2>&1 &
	real=$!
}

await_process_tests() {
	wait "$real" || true
	real=
	cat "$real_log"
	grep '^time: ' "$real_log" >>"$times" || true
}

build_both() {
	phase "the build with sanitizers" build
	phase "the optimised build" build_plain
}

run_quick() {
	phase "the build with sanitizers" build
	phase "unit tests and transcripts" quick
}

run_matching() { # PATTERN
	phase "the build with sanitizers" build
	phase "the matching tests" matching "$1"
}

run_everything() { # BUILD FUZZ_SECONDS; BUILD is for the process tests and the seeds
	run_quick
	phase "the optimised build" build_plain
	start_process_tests "$1"
	phase "fuzzers" fuzz "$2"
	phase "seeds" seeds "$1"
	await_process_tests
}

chosen() { # KIND
	sed -n "s/^$1 //p" <<<"$choice"
}

fuzz_chosen() {
	local names seconds
	mapfile -t names < <(chosen fuzzer)
	((${#names[@]})) || return 0
	seconds=$((changed_fuzz_s / ${#names[@]}))
	phase "fuzzers" fuzz $((seconds < fuzz_seconds ? seconds : fuzz_seconds)) "${names[@]}"
}

run_changed() { # IS_SUPPLEMENT [BASE]
	local choice options=(--names "$build/chosen")
	choice=$(tests/affected "${@:2}")
	echo "testing the changes since $(chosen base)"
	build_both
	if "$1"; then
		options+=(--budget "$supplement_budget_s")
	else
		phase "unit tests and transcripts" quick
	fi
	chosen process >"$build/chosen"
	start_process_tests "$build" "${options[@]}"
	fuzz_chosen
	if grep -qx seeds <<<"$choice"; then
		phase "seeds" seeds "$build"
	fi
	await_process_tests
	chosen left | xargs --no-run-if-empty echo "less affected, and left to ./test --sanitize:"
}

# Runs one of the functions above, then prints the time of each phase.
run_timed() { # FUNCTION [ARGUMENT…]
	times=$(mktemp) real=
	trap 'rm -f "$times"; [[ -z $real ]] || kill "$real" 2>/dev/null' EXIT
	"$@"
	echo
	cat "$times"
	echo "time: the whole run took $SECONDS s"
}
