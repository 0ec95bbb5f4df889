#!/usr/bin/env bash
# Copies the totals of a private tracker into PostgreSQL, up to the end of the feed. Run it from a timer, such as once a minute.
#
#   SWARMKEEPER_ADMIN_TOKEN=... PGDATABASE=site copy-totals.sh http://tracker1:6969 http://tracker2:6969
#
# With --peers it also keeps a table of the present peers.
#
# Each page is stored in one transaction with its cursor, so the script may be killed at any moment. Run one copy at a time.
set -euo pipefail
with_peers=false token=${SWARMKEEPER_ADMIN_TOKEN:-}
if [[ ${1:-} == --peers ]]; then
  with_peers=true
  shift
fi
(($# > 0)) && [[ " $*" != *' -'* ]] || { echo "usage: $0 [--peers] URL..." >&2; exit 2; }
urls=("$@")

sql() { PGOPTIONS='-c client_min_messages=warning' psql -XAtq -v ON_ERROR_STOP=1 --single-transaction --file - "$@"; }
page=$(mktemp)
trap 'rm -f "$page"' EXIT

# Asks one instance after the other. The cursor is valid at all of them.
read_page() {
  for url in "${urls[@]}"; do
    curl --silent --show-error --fail-with-body --max-time 30 --output "$page" --header @- "$url/api/v1/$1" \
      <<<"${token:+Authorization: Bearer $token}" && return
    # Print the tracker's refusal, but never a page that broke off: it may have addresses.
    (($? != 22)) || cat "$page" >&2
  done
  return 1
}

# follow ROUTE COLUMN: reads a feed from the cursor in this column of `feed`, and stores each :'page' with the SQL on stdin.
follow() {
  local store has_more=true
  store=$(cat)
  while [[ $has_more == true ]]; do
    cursor=$(sql <<<"SELECT $2 FROM feed")
    read_page "$1?cursor=$cursor"
    has_more=$(sql -v file="$page" <<SQL
\\set page \`cat :'file'\`
$store
UPDATE feed SET $2 = :'page'::jsonb ->> 'cursor';
SELECT :'page'::jsonb ->> 'hasMore';
SQL
    )
  done
}

sql <<'SQL'
CREATE TABLE IF NOT EXISTS totals (
  user_id text, sha1 text, uploaded bigint, downloaded bigint, credited_upload bigint, credited_download bigint,
  seeding_seconds bigint, completions integer, PRIMARY KEY (user_id, sha1)
);
CREATE TABLE IF NOT EXISTS feed (position text NOT NULL);
INSERT INTO feed SELECT '0' WHERE NOT EXISTS (SELECT FROM feed);
SQL

follow totals position <<'SQL'
INSERT INTO totals
SELECT * FROM jsonb_to_recordset(:'page'::jsonb -> 'totals') AS page (
  "user" text, sha1 text, uploaded bigint, downloaded bigint, "creditedUpload" bigint, "creditedDownload" bigint,
  "seedingSeconds" bigint, completions integer
)
ON CONFLICT (user_id, sha1) DO UPDATE SET
  uploaded = excluded.uploaded, downloaded = excluded.downloaded,
  credited_upload = excluded.credited_upload, credited_download = excluded.credited_download,
  seeding_seconds = excluded.seeding_seconds, completions = excluded.completions;
SQL

$with_peers || exit 0

sql <<'SQL'
CREATE TABLE IF NOT EXISTS peers (
  user_id text, sha1 text, peer_id text, client text, addresses jsonb, bytes_left bigint, uploaded bigint, downloaded bigint,
  first_announce timestamptz, last_announce timestamptz, PRIMARY KEY (user_id, sha1, peer_id)
);
CREATE TABLE IF NOT EXISTS last_announces (user_id text, sha1 text, last_announce timestamptz, PRIMARY KEY (user_id, sha1));
ALTER TABLE feed ADD IF NOT EXISTS peers_position text NOT NULL DEFAULT '0';
-- The feed begins anew, and would never report the departure of the peers of before.
DELETE FROM peers WHERE (SELECT peers_position FROM feed) = '0';
DELETE FROM last_announces WHERE (SELECT peers_position FROM feed) = '0';
SQL

follow clients peers_position <<'SQL'
DELETE FROM peers WHERE user_id IN (SELECT jsonb_array_elements_text(:'page'::jsonb -> 'removedUsers'));
DELETE FROM last_announces WHERE user_id IN (SELECT jsonb_array_elements_text(:'page'::jsonb -> 'removedUsers'));

CREATE TEMPORARY TABLE pairs AS
SELECT * FROM jsonb_to_recordset(:'page'::jsonb -> 'pairs') AS pair ("user" text, sha1 text, clients jsonb, "lastAnnounceAt" bigint);
ANALYZE pairs;

DELETE FROM peers USING pairs WHERE (peers.user_id, peers.sha1) = (pairs."user", pairs.sha1);
INSERT INTO peers
SELECT "user", sha1, "peerId", client, addresses, "left", uploaded, downloaded,
  to_timestamp(peer."firstAnnounceAt" / 1000), to_timestamp(peer."lastAnnounceAt" / 1000)
FROM pairs, jsonb_to_recordset(clients) AS peer (
  "peerId" text, client text, addresses jsonb, "left" bigint, uploaded bigint, downloaded bigint,
  "firstAnnounceAt" bigint, "lastAnnounceAt" bigint
);

INSERT INTO last_announces
SELECT "user", sha1, to_timestamp("lastAnnounceAt" / 1000) FROM pairs WHERE "lastAnnounceAt" IS NOT NULL
ON CONFLICT (user_id, sha1) DO UPDATE SET last_announce = excluded.last_announce;
SQL
