# What the scripts of the survey may use. `n` is a new number in each round.
set -e -o pipefail

# says TEXT: the output of the job contains the text.
says() { grep -qF -- "$1" "$OUT" || { echo "the output lacks '$1': $(head -c 300 "$OUT")"; return 1; }; }

# lists COUNT TEXT: it contains the text at least this often.
lists() {
  local found
  found=$(grep -oF -- "$2" "$OUT" | wc -l || true)
  ((found >= $1)) || { echo "the output has '$2' $found times, not $1: $(head -c 300 "$OUT")"; return 1; }
}

# same A B: two files or folders are equal.
same() { diff -rq "$1" "$2"; }

# api METHOD PATH [ARGUMENT...]: asks the server at $URL.
api() { curl --fail-with-body -sS ${TOKEN:+-H "Authorization: Bearer $TOKEN"} -X "$1" "$URL$2" "${@:3}"; }

# has PATH TEXT: the reply of that server contains the text.
has() { [[ $(api GET "$1") == *"$2"* ]] || { echo "$1 lacks '$2'"; return 1; }; }

# lacks PATH TEXT: its reply, which may be a refusal, does not contain the text.
lacks() { [[ $(api GET "$1" 2>&1) != *"$2"* ]] || { echo "$1 still has '$2'"; return 1; }; }

# soon COMMAND...: repeats the command until it succeeds, for up to a minute.
soon() {
  local end=$((SECONDS + 60))
  until "$@" > /dev/null 2>&1; do
    ((SECONDS < end)) || { "$@"; return; }
    sleep 0.02
  done
}

# new_hash: prints an info hash that only this round uses.
new_hash() { printf 'abcdef%034d' "$n"; }

# first FIELD: prints the first value of a text field in the JSON on stdin.
first() { grep -oP "\"$1\":\"\K[^\"]*" | sed -n 1p; }
