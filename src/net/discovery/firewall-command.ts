import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { delimiter } from 'node:path';

/** What a user can learn about the firewall of a Linux machine. */
export interface FirewallSigns {
  readonly runsFirewalld: boolean;
  readonly isUfwEnabled: boolean;
  /** Tables and chains in the syntax of nftables; empty if they cannot be read. */
  readonly rules: string;
}

const FIREWALLD = 'sudo firewall-cmd --permanent --add-service=mdns && sudo firewall-cmd --reload';
const UFW = 'sudo ufw allow 5353/udp';
const IPTABLES = 'sudo iptables -I INPUT -p udp --dport 5353 -j ACCEPT';
/** Where the distributions keep the rules that they load at boot. */
const RULE_FILES = ['/etc/nftables.conf', '/etc/sysconfig/nftables.conf', '/etc/nftables/main.nft'];
const LIST_TIMEOUT_MS = 1_000;

/** Returns a sentence that ends with the command that lets multicast DNS through the firewall. */
export function howToOpenMdns({ runsFirewalld, isUfwEnabled, rules }: FirewallSigns = firewallSigns()): string {
  const chains = inputChains(rules);
  if (runsFirewalld || chains.some(({ table }) => table === 'inet firewalld')) return `To open it, run: ${FIREWALLD}`;
  if (isUfwEnabled || /\bchain ufw-/.test(rules)) return `To open it, run: ${UFW}`;
  if (chains.length === 0) return `Allow incoming UDP to that port. With iptables, run: ${IPTABLES}`;
  // Every chain can drop a packet that another one has accepted.
  const commands = chains.map(({ table, name }) =>
    table === 'ip filter' && name === 'INPUT'
      ? IPTABLES
      : `sudo nft insert rule ${table} ${name} udp dport 5353 accept`,
  );
  return `To open it until the rules are loaded again, run: ${commands.join(' && ')}`;
}

/** Returns the chains that filter incoming packets. A name that a shell would interpret matches nothing. */
function inputChains(rules: string): { readonly table: string; readonly name: string }[] {
  const tables = rules.replace(/#.*/g, '').split(/\btable\s+/);
  return tables.flatMap((text) => {
    const table = /^(?:(?:inet|ip6?) +)?[\w.-]+(?=\s*\{)/.exec(text)?.[0];
    const chains = text.matchAll(/\bchain\s+([\w.-]+)\s*\{\s*type filter hook input\b/g);
    return table === undefined ? [] : [...chains].map(([, name]) => ({ table, name }));
  });
}

function firewallSigns(): FirewallSigns {
  return {
    runsFirewalld: existsSync('/run/firewalld'),
    isUfwEnabled: /^ENABLED=yes/m.test(textOf('/etc/ufw/ufw.conf')),
    rules: loadedChains() ?? RULE_FILES.map(textOf).join('\n'),
  };
}

/** Returns undefined without root or without `nft`. */
function loadedChains(): string | undefined {
  const env = { PATH: ['/usr/sbin', '/sbin', '/usr/bin'].join(delimiter) };
  try {
    return execFileSync('nft', ['list', 'chains'], { env, encoding: 'utf8', stdio: 'pipe', timeout: LIST_TIMEOUT_MS });
  } catch {
    return undefined;
  }
}

/** A file that is missing or closed to this user tells nothing. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
