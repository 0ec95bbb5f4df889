/** An address and port at which clients reach an instance by one protocol. */
export interface ListenAddress {
  readonly protocol: 'udp' | 'tcp';
  readonly host: string;
  readonly port: number;
}

/** Returns the key of the address's socket in a `SocketSet`. */
export function keyOfAddress({ protocol, host, port }: ListenAddress): string {
  return `${protocol} ${host} ${port}`;
}

export function addressOfKey(key: string): ListenAddress {
  const [protocol, host, port] = key.split(' ');
  return { protocol: protocol as ListenAddress['protocol'], host, port: Number(port) };
}

/** The address and port of a multicast group. */
export interface MulticastGroup {
  readonly host: string;
  readonly port: number;
}
