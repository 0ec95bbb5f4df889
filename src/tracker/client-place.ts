/** An address and port at which clients reach an instance by one protocol. */
export interface ClientPlace {
  readonly protocol: 'udp' | 'tcp';
  readonly host: string;
  readonly port: number;
}

/** Returns the key of the place's socket in a `SocketSet`. */
export function keyOfPlace({ protocol, host, port }: ClientPlace): string {
  return `${protocol} ${host} ${port}`;
}

export function placeOfKey(key: string): ClientPlace {
  const [protocol, host, port] = key.split(' ');
  return { protocol: protocol as ClientPlace['protocol'], host, port: Number(port) };
}
