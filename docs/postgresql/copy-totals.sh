#!/usr/bin/env bash
# Copies the totals of a private tracker into PostgreSQL, up to the end of the feed. Run it from a timer, such as once a minute.
#
#   SWARMKEEPER_VIEWER_TOKEN=... PGDATABASE=site copy-totals.sh http://tracker1:6969 http://tracker2:6969
#
# Each page is stored in one transaction with its cursor, so the script may be killed at any moment. Run one copy at a time.
set -euo pipefail
(($# > 0)) || { echo "usage: $0 URL..." >&2; exit 2; }

sql() { PGOPTIONS='-c client_min_messages=warning' psql -XAtq -v ON_ERROR_STOP=1 --single-transaction --file - "$@"; }
page=$(mktemp)
trap 'rm -f "$page"' EXIT

# Asks one instance after the other. The cursor is valid at all of them.
read_page() {
  for url in "$@"; do
    curl --silent --show-error --fail-with-body --max-time 30 --output "$page" --header @- "$url/api/v1/totals?cursor=$cursor" \
      <<<"${SWARMKEEPER_VIEWER_TOKEN:+Authorization: Bearer $SWARMKEEPER_VIEWER_TOKEN}" && return
    cat "$page" >&2
    : >"$page"
  done
  return 1
}

sql <<'SQL'
CREATE TABLE IF NOT EXISTS totals (
  user_id text, sha1 text, uploaded bigint, downloaded bigint, credited_upload bigint, credited_download bigint,
  seeding_seconds bigint, completions integer, PRIMARY KEY (user_id, sha1)
);
CREATE TABLE IF NOT EXISTS feed (position text NOT NULL);
INSERT INTO feed SELECT '0' WHERE NOT EXISTS (SELECT FROM feed);
SQL

has_more=true
while [[ $has_more == true ]]; do
  cursor=$(sql <<<'SELECT position FROM feed')
  read_page "$@"
  has_more=$(sql -v file="$page" <<'SQL'
\set page `cat :'file'`
INSERT INTO totals
SELECT * FROM jsonb_to_recordset(:'page'::jsonb -> 'totals') AS page (
  "user" text, sha1 text, uploaded bigint, downloaded bigint, "creditedUpload" bigint, "creditedDownload" bigint,
  "seedingSeconds" bigint, completions integer
)
ON CONFLICT (user_id, sha1) DO UPDATE SET
  uploaded = excluded.uploaded, downloaded = excluded.downloaded,
  credited_upload = excluded.credited_upload, credited_download = excluded.credited_download,
  seeding_seconds = excluded.seeding_seconds, completions = excluded.completions;
UPDATE feed SET position = :'page'::jsonb ->> 'cursor';
SELECT :'page'::jsonb ->> 'hasMore';
SQL
  )
done
