# shellcheck shell=bash disable=SC2154
# tests/runner/phases.sh - the runs of ./test that have several phases.  ./test defines the builds and the single phases.

readonly changed_fuzz_s=100 # for all chosen fuzzers together

phase() { # TITLE COMMAND…
	local began=$SECONDS
	"${@:2}"
	echo "time: $1 took $((SECONDS - began)) s" | tee -a "$times"
}

# The process tests wait more than they work, so the fuzzers and the pinned seeds run beside them.
start_process_tests() { # BUILD [ARGUMENT…]
	real_log=$1/real.log
	logs+=("$real_log")
	echo "the process tests write to ${real_log#"$PWD"/}"
	POSTHORN=$1/main/posthorn tests/real "${@:2}" >"$real_log" 2>&1 &
	real=$!
}

# Makes sure that the tally finds a failure in the log of a tests/real that has failed: it may have been killed.
count_as_failed() { # LOG
	grep -qE '^real: [0-9]+ passed, [1-9]' "$1" || printf '\ntests/real was broken off\nreal: 0 passed, 1 failed\n' >>"$1"
}

await_process_tests() {
	wait "$real" || count_as_failed "$real_log"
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

run_suite() { # BUILD FUZZ_SECONDS [--standard]; BUILD is for the process tests and the seeds
	run_quick
	phase "the optimised build" build_plain
	start_process_tests "$1" "${@:3}"
	phase "fuzzers" fuzz "$2"
	phase "pinned seeds" pinned_seeds "$1"
	await_process_tests
}

portable_tests() { # BUILD
	logs+=("$1/portable.log")
	tests/portable | tee "$1/portable.log" || count_as_failed "$1/portable.log"
}

build_static() {
	.ci/install <(sed '1,/^# only for \.\/package/d' packages.txt) <(echo nettle-dev)
	ninja -C "$plain" --quiet portable
	install -D "$plain/contrib/portable/posthorn" "$plain/static/posthorn" # tests find their tools in the folder above
}

run_static() {
	phase "the optimised build" build_plain
	phase "the static program" build_static
	unset POSTHORN_PLAIN POSTHORN_CLIENT
	logs+=("$plain/static.log")
	POSTHORN=$plain/static/posthorn POSTHORN_IS_STATIC=1 POSTHORN_TEST_PREPARED=0 tests/real --standard |
		tee "$plain/static.log" || count_as_failed "$plain/static.log"
}

run_all() { # BUILD
	run_suite "$1" 0
	phase "the portable program" portable_tests "$1"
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

start_chosen() { # [ARGUMENT…]
	echo "testing the changes since $(chosen base)"
	{ chosen process && chosen seeds; } >"$build/chosen"
	start_process_tests "$build" --names "$build/chosen" "$@"
	fuzz_chosen
}

run_changed() { # [BASE]
	local choice
	choice=$(tests/affected "$@")
	build_both
	phase "unit tests and transcripts" quick
	start_chosen
	[[ -z $(chosen seeds) ]] || phase "pinned seeds" pinned_seeds "$build"
	await_process_tests
	chosen left | xargs --no-run-if-empty echo "less affected, and left to ./test --all:"
}

# Prints the files and the ranges of seeds that have run to their end.
finished() { # BUILD
	sed -n 's/ took [0-9]* s, [0-9]* s of CPU$//p' "$1/real.log"
}

run_supplement() { # SECONDS
	local choice others
	choice=$(tests/affected)
	others=$(tests/real --list --others)
	build_both
	start_chosen --budget $(($1 - SECONDS))
	await_process_tests
	# With sanitizers, a range of seeds runs only in part, so it keeps its turn.
	grep -vxFf <(finished "$build" | grep -v ^seeds/) <<<"$others" >"$plain/in-turn" || true
	start_process_tests "$plain" --names "$plain/in-turn" --budget $(($1 - SECONDS))
	await_process_tests
	{
		grep -vxFf <(finished "$plain") "$plain/in-turn" | xargs --no-run-if-empty echo "not run, and left to ./test --all:" || true
		echo "ran $(finished "$build" | wc -l) of the $(wc -l <"$build/chosen") files and ranges of seeds that the changes" \
			"since $(chosen base | cut -c -10) affect most, and $(chosen fuzzer | wc -l) fuzzers, with sanitizers"
		echo "ran $(finished "$plain" | wc -l) of the $(wc -l <"$plain/in-turn") others, in turn from $(head -n 1 "$plain/in-turn")"
	} >>"$times"
}

# Runs one of the functions above, then prints the time of each phase.
run_timed() { # FUNCTION [ARGUMENT…]
	times=$(mktemp) real=
	trap 'rm -f "$times"; [[ -z $real ]] || kill "$real" 2>/dev/null' EXIT
	phase "installing what is missing" tests/prepare
	"$@"
	echo
	cat "$times"
	echo "time: the whole run took $SECONDS s"
}
