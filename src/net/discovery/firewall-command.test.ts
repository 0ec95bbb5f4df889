import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type FirewallSigns, howToOpenMdns } from './firewall-command.ts';

const INPUT = 'type filter hook input priority filter; policy drop;';
const CONFIGURATION = `#!/usr/sbin/nft -f
flush ruleset
# table inet old { chain input { ${INPUT} } }
table inet filter {
  chain input { # from outside
    ${INPUT}
  }
  chain output { type filter hook output priority filter; }
}`;
const CASES: [what: string, signs: Partial<FirewallSigns>, command: RegExp][] = [
  ['a running firewalld', { runsFirewalld: true, rules: CONFIGURATION }, /^sudo firewall-cmd .*--add-service=mdns/],
  ['the table of firewalld', { rules: `table inet firewalld { chain in { ${INPUT} } }` }, /^sudo firewall-cmd /],
  ['an enabled ufw', { isUfwEnabled: true, rules: CONFIGURATION }, /^sudo ufw allow 5353\/udp$/],
  ['the chains of ufw', { rules: 'table ip filter { chain ufw-user-input { } }' }, /^sudo ufw /],
  ['plain nftables', { rules: CONFIGURATION }, /^sudo nft insert rule inet filter input udp dport 5353 accept$/],
  [
    'two tables',
    { rules: `table ip filter { chain INPUT { ${INPUT} } }\ntable own { chain in { ${INPUT} } }` },
    /^sudo iptables -I INPUT .* && sudo nft insert rule own in udp dport 5353 accept$/,
  ],
  ['an unknown firewall', {}, /^sudo iptables /],
];

for (const [what, signs, command] of CASES) {
  test(`names the command for ${what}`, () => {
    const advice = howToOpenMdns({ runsFirewalld: false, isUfwEnabled: false, rules: '', ...signs });
    assert.match(advice.split('run: ')[1], command);
  });
}
