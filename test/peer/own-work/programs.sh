#!/bin/bash
# programs.sh PROGRAM FOLDER [STEPS]: a user's program that works in a folder, step by step. The names of its files start with "mine".
# It prints "ready" after its first step. At a line on its input, it finishes the step, and prints the number of steps and its result.
# With STEPS, it takes that many steps without pauses. Any error ends it, with a message.
set -euo pipefail
program=$1 folder=$2 steps=${3:-}
step=0

fail() {
  echo "$*" >&2
  exit 1
}

# Programs pause in the middle of a step, so that an update mostly meets their journals, locks and temporary files.
# The pause is a read that times out, which starts no process.
pause() {
  [[ -n $steps ]] || read -r -t "$1" -u "$silence" || true
}
exec {silence}<> <(:)

sqlite_begin() {
  exec 3> >(exec sqlite3 -bail mine.db > /dev/null)
  sqlite=$!
  echo 'pragma journal_mode = delete; create table t(n integer primary key, k, v); create index i on t(k);' >&3
}
sqlite_step() {
  echo "begin; insert into t values($step, $step * 7919 % 1009, printf('%500d', $step));" >&3
  echo "update t set k = k + 1 where n = $step / 2;" >&3
  pause 0.08
  echo 'commit;' >&3
  pause 0.04
}
sqlite_result() {
  exec 3>&-
  wait "$sqlite"
  sqlite3 mine.db 'pragma integrity_check' 'select count(*) from t'
  sqlite3 mine.db .dump | sha1sum
}

git_begin() {
  export GIT_{AUTHOR,COMMITTER}_{NAME=User,EMAIL=user@example.org,DATE=2020-02-02T02:02:02Z}
  git init --quiet --initial-branch=main mine-repository
  cd mine-repository
  git config maintenance.auto false
}
git_step() {
  echo "$step" >> "file-$((step % 5))"
  git add .
  pause 0.3
  git commit --quiet --message "Step $step"
  pause 0.3
}
git_result() {
  git fsck --strict --no-dangling
  git status --porcelain
  git rev-parse HEAD
}

editor_begin() {
  echo 0 > mine.txt
}
editor_step() {
  local text
  IFS= read -r -d '' text < mine.txt || true
  [[ $'\n'$text == *$'\n'$((step - 1))$'\n' ]] || fail "mine.txt is not as it was saved in step $((step - 1))"
  printf '%s%s\n' "$text" "$step" > mine.txt.new
  pause 0.15
  mv mine.txt.new mine.txt
  [[ $(stat -c %h mine.txt) == 1 ]] || fail 'mine.txt has a second name'
  pause 0.1
  [[ ! -e mine.txt.new ]] || fail 'mine.txt.new is back'
}
editor_result() {
  sha1sum mine.txt
}

shell_begin() {
  set -o noclobber
}
shell_step() {
  echo $$ > mine.lock
  pause 0.1
  [[ . -ef $folder ]] || fail "the working folder is now $(readlink /proc/$$/cwd)"
  # A new program enters the folder by its path, and stays for a moment.
  (cd "$folder" && pause 0.15 && exec sh -c 'echo "$0" >> mine.log' "$step")
  rm mine.lock
  pause 0.05
}
shell_result() {
  sha1sum mine.log
}

# The reader's folder is a bind mount. It reads the published files that all versions have, and one of its own.
reader_begin() {
  printf '4\nmine' > mine-note
  files=(mine-note)
  [[ ! -e constant ]] || files+=(constant changing)
}
reader_step() {
  local file length body
  for file in "${files[@]}"; do
    body=
    { read -r length && read -r body || true; } < "$folder/$file"
    [[ ${#body} == "$length" ]] || fail "$file has ${#body} of $length bytes"
  done
  pause 0.005
}
reader_result() {
  echo "${files[@]}"
}

cd "$folder"
"${program}_begin"
until [[ $step == "$steps" ]] || read -r -t 0; do
  step=$((step + 1))
  "${program}_step"
  ((step > 1)) || echo ready
done
echo "$step"
"${program}_result"
