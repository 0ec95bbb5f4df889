import { execFileSync } from 'node:child_process';
import { findProgram } from '../harness/programs.ts';

/** What the default firewall of a desktop admits. */
export const DESKTOP = ['ct state established,related accept'];
/** The same, but it refuses the rest instead of dropping it, as firewalld does. */
export const REJECTING = [...DESKTOP, 'reject with icmpx type admin-prohibited'];
/** Not even replies over UDP. */
export const NO_UDP = ['meta l4proto tcp ct state established,related accept'];

/** Replaces the firewall of the current network namespace. It admits ICMP, multicast DNS and what the rules say; without rules, everything. */
export function setFirewall(rules?: readonly string[]): void {
  const always = ['iif lo accept', 'meta l4proto { icmp, ipv6-icmp, igmp } accept', 'udp dport 5353 accept'];
  const chain = rules && ['type filter hook input priority 0; policy drop', ...always, ...rules].join('; ');
  const table = chain ? `table inet firewall { chain input { ${chain}; }; }` : '';
  execFileSync(findProgram('nft')!, [`add table inet firewall; delete table inet firewall; ${table}`]);
}
