import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parsePasskeyList } from './passkey-list.ts';

const [A, B, OTHER] = ['a1', 'b2', 'c3'].map((pair) => pair.repeat(16));
const USERS = [
  { id: '1', passkey: A },
  { id: '2', passkey: B },
];

function read(text: string) {
  const { users, firstBadLines } = parsePasskeyList(text);
  return [users, firstBadLines];
}

const EXPORTS = {
  psql: `SET\n passkey | note | id\n---------+------+----\n ${A} | "a  +|  1\n   | b | \n ${B} | c" |  2\n(2 rows)\n\nTime: 0.3 ms`,
  'psql, unaligned': `id|rsskey|passkey\n1|${OTHER}|${A}\n2||${B}\n(2 Zeilen)`,
  mysql: `+--+--+\n| torrent_pass | ID |\n+--+--+\n| ${A} |  1 |\n| ${B} |  2 |\n+--+--+\n2 rows in set (0.00 sec)`,
  'mysql, without names': `+--+--+\n| 1 | ${A} |\n| 2 | ${B} |\n+--+--+`,
  'mysql, in a pipe': `Username\tID\tnote\ttorrent_pass\nann b\t1\t\t${A}\nbob\t2\t"x\t${B}`,
  'sqlite3, box': `┌──┬──┐\n│ id │ passkey │\n├──┼──┤\n│ 1 │ ${A} │\n│ 2 │ ${B} │\n└──┴──┘`,
  'sqlite3, column': `note  id  passkey\n----  --  -------\na b   1   ${A}\n      2   ${B}`,
  'sqlite3, quote': `'passkey','id'\n'${A}',1\n'${B}',2`,
  Excel: `sep=;\nOur users;;\n;;\nNote;Pass Key;User ID\n"a;""b""\nc";${A};1\n;${B};="2"\n;;`,
  'a title with the names': `User passkey\npasskey,id\n${A},1\n${B},2`,
  'a title and no header': `Users of December\n1,${A}\n2,${B}`,
  'numbered rows': `#,passkey,id\n7,${A},1\n8,${B},2`,
  'a table of keys': `id,user_id,key\n7,1,${A}\n8,2,${B}`,
  'one known name': `passkey;Nummer\n${A};1\n${B};2`,
  'a name as long as a passkey': `user_id,tracker_secret_value\n1,${A}\n2,${B}`,
  'two joined exports': `id,passkey\n1,${A}\npasskey,id\n${B},2`,
  'a list and an export': `1,${A}\npasskey,id\n${B},2`,
};

for (const [name, text] of Object.entries(EXPORTS)) {
  test(`an export is read whole: ${name}`, () => assert.deepEqual(read(text), [USERS, []]));
}

test('a list without a header has the ID and the passkey first, whatever separates or follows them', () => {
  for (const text of [
    `# passkey,id\n"1"; "${A}";more\r\n\n 2 | ${B}`,
    `#,passkey,id\n#,passkey,id\n1,${A}\n2,${B}`,
    `1\t\t${A} user key\n#3,${OTHER}\n2 ${B},"open`,
  ]) {
    assert.deepEqual(read(text), [USERS, []], text);
  }
  const users = ['user', 'passkey'].map((id) => ({ id, passkey: `${id}-secret-passkey` }));
  assert.deepEqual(read(users.map(({ id, passkey }) => `${id} ${passkey}`).join('\n')), [users, []]);
});

test('the title and the chosen columns are reported', () => {
  const { titleLines, columns } = parsePasskeyList(EXPORTS.Excel);
  assert.deepEqual([titleLines, columns], [[1, 2], { id: 'User ID', passkey: 'Pass Key' }]);
});

test('a line that may be a user is named, and never guessed or taken for a title', () => {
  for (const [text, bad] of [
    [`ann,short\n1,${A}`, [1]],
    [`7\n8,NULL\n1,${A}`, [1, 2]],
    [`ann b,${B}\n1,${A}`, [1]],
    [`1,${A}\n1,${B}\n2,${A}\n3,,${B}\nthe end`, [2, 3, 4, 5]],
    [`Export users_of_december\nid,passkey\n1,${A}`, [1]],
    [`id\tpasskey\trsskey\n2\t\t${OTHER}\nNULL\t${B}\t\n1\t${A}\t`, [2, 3]],
    [`id|note|rsskey|passkey\n2|a|b|${OTHER}|${B}\n1|||${A}`, [2]],
    [`id,passkey\n2.0,${B}\n1,${A}`, [2]],
    [`note,id,passkey\n#one,2,${B}\n,1,${A}`, [2]],
    [`id\tpasskey\tnote\n1\t${A}\t\n2\t${B}\t"a\n3\t${OTHER}\tb"`, [3]],
    [`note  id  passkey\n----  --  -------\n漢字  2   ${B}\n      1   ${A}`, [3]],
  ] as const) {
    assert.deepEqual(read(text), [[USERS[0]], bad], text);
  }
});

test('a table that could be misread is refused', () => {
  for (const [text, message] of [
    [`id,id,passkey\n1,2,${A}`, /line 1 has several columns that could be the IDs/],
    [`username,passkey,id\nann,${A},1`, /"username" and "id"/],
    [`id,rsskey,token\n1,${OTHER},${A}`, /which column has the passkeys/],
    [`id | passkey\n---+---\n1 | ${A}\n  | a1a1`, /line 4 has a passkey, or the rest of a long one/],
    [`-[ RECORD 1 ]---\nid      | 1\npasskey | ${A}`, /a line for each value/],
    [`id|1\npasskey|${A}`, /a line for each value/],
  ] as const) {
    assert.throws(() => parsePasskeyList(text), { message }, text);
  }
});
