-- Bonus points and hit-and-runs, from the tables of `copy-totals.sh --peers`. The rules are examples: change them to those of your site.

-- A point for each content that a user seeds, however many clients they use, and two if no other user seeds it.
-- Add these to the users' accounts once an hour.
CREATE OR REPLACE VIEW bonus_points AS
SELECT user_id, sum(CASE WHEN seeders = 1 THEN 2 ELSE 1 END) AS points
FROM (
  SELECT user_id, count(*) OVER (PARTITION BY sha1) AS seeders FROM peers WHERE bytes_left = 0 GROUP BY user_id, sha1
) AS seeded
GROUP BY user_id;

-- The user completed a download, seeded it for less than three days, and has been away from it for a week.
CREATE OR REPLACE VIEW hit_and_runs AS
SELECT user_id, sha1, seeding_seconds, last_announce
FROM totals JOIN last_announces USING (user_id, sha1)
WHERE completions > 0 AND seeding_seconds < 3 * 86400 AND last_announce < now() - interval '7 days'
  AND NOT EXISTS (SELECT FROM peers WHERE (peers.user_id, peers.sha1) = (totals.user_id, totals.sha1));
