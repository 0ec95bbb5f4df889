import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Card, routersByNetstat } from './router-table.ts';

function cardOf(name: string, address: string): Card {
  return { name, addresses: [{ address, family: 'IPv4', netmask: '', mac: '', internal: false, cidr: null }] };
}

test('the tables of macOS name the router of each card', () => {
  const printed: Record<string, string> = {
    'netstat -rn': `Destination  Gateway      Flags   Netif Expire
default      link#20      UCSg    utun4
default      192.168.1.1  UGScIg  en0
default      10.0.0.1     UGScIg  en5
default      fe80::1%en0  UGcg    en0`,
    'arp -n -i en0 192.168.1.1': '? (192.168.1.1) at 0:1b:2:A3:44:5 on en0 ifscope [ethernet]\n',
    'arp -n -i en5 10.0.0.1': '? (10.0.0.1) at (incomplete) on en5 ifscope [ethernet]\n',
  };
  const cards = [cardOf('en0', '192.168.1.5'), cardOf('en5', '10.0.0.5'), cardOf('utun4', '10.8.0.2')];
  assert.deepEqual(Object.fromEntries(routersByNetstat(cards, (...command) => printed[command.join(' ')], 'darwin')), {
    en0: { host: '192.168.1.1', mac: '00:1b:02:a3:44:05' },
    en5: { host: '10.0.0.1', mac: undefined },
  });
});

test('the tables of Windows are read in any language', () => {
  const printed: Record<string, string> = {
    'netstat -rn': `Netzwerkziel  Netzwerkmaske  Gateway  Schnittstelle Metrik\r
      0.0.0.0      0.0.0.0  192.168.1.1  192.168.1.5  25\r
      0.0.0.0      0.0.0.0  Auf Verbindung  10.8.0.2  1\r
  192.168.1.0  255.255.255.0  Auf Verbindung  192.168.1.5  281\r`,
    'arp -a 192.168.1.1 -N 192.168.1.5': '  192.168.1.1   00-1b-02-a3-44-05   dynamisch\r\n',
  };
  const cards = [cardOf('WLAN', '192.168.1.5'), cardOf('VPN', '10.8.0.2')];
  assert.deepEqual(Object.fromEntries(routersByNetstat(cards, (...command) => printed[command.join(' ')], 'win32')), {
    WLAN: { host: '192.168.1.1', mac: '00:1b:02:a3:44:05' },
  });
});
