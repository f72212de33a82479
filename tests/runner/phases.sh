# shellcheck shell=bash disable=SC2154
# tests/runner/phases.sh - the runs of ./test that have several phases.  ./test defines the builds and the single phases.

readonly supplement_budget_s=360 # for the process tests, at most
readonly supplement_least_s=60   # and at least
readonly overrun_s=150           # by which they may exceed their budget on a slow machine
readonly sanitized_seeds_s=850   # what a supplement with seeds takes on a slow machine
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

# Prints the budget for the process tests of a supplement.
budget_within() { # SECONDS
	local budget=$(($1 - overrun_s))
	echo $((budget > supplement_budget_s ? supplement_budget_s : budget < supplement_least_s ? supplement_least_s : budget))
}

run_changed() { # IS_SUPPLEMENT [BASE]
	local left_s=$sanitized_seeds_s choice options=(--names "$build/chosen")
	choice=$(tests/affected "${@:2}")
	echo "testing the changes since $(chosen base)"
	build_both
	if "$1"; then
		left_s=${TEST_SECONDS_LEFT:-$left_s}
		options+=(--budget "$(budget_within "$left_s")")
	else
		phase "unit tests and transcripts" quick
	fi
	chosen process >"$build/chosen"
	start_process_tests "$build" "${options[@]}"
	fuzz_chosen
	if grep -qx seeds <<<"$choice"; then
		if ((left_s >= sanitized_seeds_s)); then
			phase "seeds" seeds "$build"
		else
			echo "time: the seeds with sanitizers do not fit into $left_s s, and are left to ./test --sanitize" | tee -a "$times"
		fi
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
