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

test('a list without a header has an ID and a passkey on each line, whatever separates them', () => {
  for (const text of [
    `# passkey,id\n"1"; "${A}";\r\n\n 2 | ${B}`,
    `#,passkey,id\n#,passkey,id\n1,${A}\n2,${B}`,
    `1\t\t${A} # user key\n#3,${OTHER}\n2 ${B},""`,
  ]) {
    assert.deepEqual(read(text), [USERS, []], text);
  }
  const users = ['user', 'passkey'].map((id) => ({ id, passkey: `${id}-secret-passkey` }));
  assert.deepEqual(read(users.map(({ id, passkey }) => `${id} ${passkey}`).join('\n')), [users, []]);
});

test('without a header, no column is guessed or dropped', () => {
  for (const [text, message] of [
    [`1,${OTHER},${A}`, /line 1 has more than two columns, and there is no header/],
    [`1\t${A}\n2\t${B}\t0`, /line 2 has more than two columns/],
    [`| 1 | a_rather_long_name | ${A} |`, /more than two columns/],
    [`${A},a_rather_long_name\n${B},bob`, /both columns could be the passkeys/],
  ] as const) {
    assert.throws(() => parsePasskeyList(text), { code: 'UNCLEAR_COLUMNS', message }, text);
  }
});

test('every column is either applied or named as ignored', () => {
  const list = parsePasskeyList(`,ID,Username,torrent_pass,Enabled,group_id,\n0,1,ann,${A},2,5,\n`);
  assert.deepEqual(list.users, [{ ...USERS[0], isEnabled: false }]);
  assert.deepEqual(list.ruleColumns, [{ name: 'Enabled', rule: 'isEnabled' }]);
  assert.deepEqual(list.ignoredColumns, ['#1', 'Username', 'group_id']);
  assert.deepEqual(parsePasskeyList(EXPORTS.mysql).ignoredColumns, []);
  assert.deepEqual(parsePasskeyList(`id,passkey,note\n1,${A},\npasskey,id,class\n${B},2,7`).ignoredColumns, [
    'note',
    'class',
  ]);
});

const DAY = Date.UTC(2030, 0, 31);
const rulesIn = (names: string, values: string) => {
  const [{ id: _, passkey: __, ...rules }] = parsePasskeyList(`id,passkey,${names}\n1,${A},${values}\n`).users;
  return rules;
};

test('the columns of the usual sites become rules, and the strictest one wins', () => {
  for (const [names, values, rules] of [
    ['Enabled,can_leech', '1,1', { isEnabled: true, mayLeech: true }],
    ['Enabled,can_leech', '2,0', { isEnabled: false, mayLeech: false }],
    ['Enabled', '0', { isEnabled: false }],
    ['enabled,status,parked,downloadpos', 'yes,confirmed,no,no', { isEnabled: true, mayLeech: false }],
    ['status,enabled', 'pending,yes', { isEnabled: false }],
    ['enabled,parked', 'yes,yes', { isEnabled: false }],
    ['active,can_download,disabled_at,deleted_at', '1,1,NULL,\\N', { isEnabled: true, mayLeech: true }],
    ['deleted_at,active', '2020-01-01 10:00:00,1', { isEnabled: false }],
    ['Is Banned,mayLeech', 'TRUE,f', { isEnabled: false, mayLeech: false }],
    ['banned', '', { isEnabled: true }],
    ['valid_until,expires', `2030-01-31,`, { expiresAt: DAY }],
    ['valid_until,expires', `2031-01-01,2030-01-31`, { expiresAt: DAY }],
    ['note', 'banned', {}],
  ] as const) {
    assert.deepEqual(rulesIn(names, values), rules, `${names}: ${values}`);
  }
});

test('an expiry is read as databases print it', () => {
  const times = ['2030-01-31', '2030-01-31 00:00:00', '2030-01-31T00:00:00.000Z', '2030-01-31 05:30:00+05:30'];
  for (const value of [...times, '2030-01-30 23:00:00.5-01', `${DAY / 1000}`, `${DAY}`]) {
    assert.deepEqual(rulesIn('expires_at', value), { expiresAt: DAY }, value);
  }
  for (const value of ['', 'NULL', 'never', 'infinity', '0000-00-00 00:00:00']) {
    assert.deepEqual(rulesIn('expires_at', value), { expiresAt: null }, value);
  }
});

test('a rule whose value is unclear refuses the list, and names the line and the column but no passkey', () => {
  for (const [name, values] of [
    ['enabled', ['', 'NULL', '3', 'maybe', B]],
    ['banned', ['2']],
    ['can_leech', ['2', '']],
    ['status', ['1', 'warned']],
    ['deleted_at', ['yes']],
    ['valid_until', ['0', '47514', '20300131', '01/02/2030', '2030-02-31', '2030-01-31 25:00', '1.9E+09']],
  ] as const) {
    const message = RegExp(`^line 2 has (?!.*${B}).* in the column "${name}"; write `);
    for (const value of values) assert.throws(() => rulesIn(name, value), { code: 'UNCLEAR_VALUE', message }, value);
  }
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
    [`id,passkey\n2,${OTHER},${B}\n1,${A}`, [2]],
    [`#DIV/0!,${B}\n1,${A}\n#N/A,${OTHER}`, [1, 3]],
    [`id,passkey\n2.0,${B}\n1,${A}`, [2]],
    [`note,id,passkey\n#one,2,${B}\n,1,${A}`, [2]],
    [`id\tpasskey\tnote\n1\t${A}\t\n2\t${B}\t"a\n3\t${OTHER}\tb"`, [3]],
    [`note  id  passkey\n----  --  -------\n漢字  2   ${B}\n      1   ${A}`, [3]],
  ] as const) {
    assert.deepEqual(read(text), [[USERS[0]], bad], text);
  }
});

test('a row whose rules are missing or may have moved is a bad line', () => {
  const text = `id,passkey,note,enabled\n1,${A},,1\n2,${B},a,1,0\n3,${OTHER},a`;
  assert.deepEqual(read(text), [[{ ...USERS[0], isEnabled: true }], [3, 4]]);
});

test('a table that could be misread is refused', () => {
  for (const [text, message] of [
    [`id,id,passkey\n1,2,${A}`, /line 1 has several columns that could be the IDs/],
    [`username,passkey,id\nann,${A},1`, /"username" and "id"/],
    [`id,rsskey,token\n1,${OTHER},${A}`, /which column has the passkeys/],
    [`id,passkey\n1,${A}\n2,${B.slice(0, 20)}`, /may be cut short/],
    [`key,valid_until\n${A},1600000000`, /which column has the IDs/],
    [`id | passkey\n---+---\n1 | ${A}\n  | a1a1`, /line 4 has a passkey, or the rest of a long one/],
    [`-[ RECORD 1 ]---\nid      | 1\npasskey | ${A}`, /a line for each value/],
    [`id|1\npasskey|${A}`, /a line for each value/],
  ] as const) {
    assert.throws(() => parsePasskeyList(text), { message }, text);
  }
});
