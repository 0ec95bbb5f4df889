import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { newCertificate, writeCertificate } from '../../test/harness/certificate.ts';
import { makeRandomFile } from '../../test/harness/random-file.ts';
import type { Room, RoomMachine } from '../../test/network/crowd/room.ts';
import { startNginx } from '../crowd/nginx.ts';

const FILE_NAME = 'model.bin';
/** An Ethernet frame of 1,514 bytes carries 1,448 bytes of a file. */
const FRAME_SHARE = 1448 / 1514;

/** A server with one new file. It runs on the room's sender, whose link stands for the uplink. */
export interface Site {
  readonly url: string;
  readonly sha256: string;
  readonly certFile: string;
  /** Bytes that have left the server, relative to the file with the headers of its frames. */
  copies(): number;
  /** @throws Error if the machine's copy is missing, or has another digest */
  verify(machine: RoomMachine): Promise<void>;
}

export async function openSite(room: Room, bytes: number, uplinkMbits: number): Promise<Site> {
  const { lan, sender: server } = room;
  // A slow link carries single frames, and each counts with its headers.
  server.run(() => execFileSync('ip', ['link', 'set', 'eth0', 'gso_max_segs', '1']));
  lan.limit(server, uplinkMbits);
  makeRandomFile(join(server.home, FILE_NAME), bytes);
  const sha256 = await digestOn(server);
  const tls = writeCertificate(room.folder, newCertificate({ hosts: [server.host] }));
  await startNginx(room, tls);
  return {
    url: `https://${server.host}/${FILE_NAME}`,
    sha256,
    certFile: tls.certFile,
    copies: () => (lan.sentBytes().get(server)! * FRAME_SHARE) / bytes,
    async verify(machine) {
      const found = await digestOn(machine);
      if (found !== sha256) throw new Error(`the file on ${machine.name} has the digest ${found}, not ${sha256}`);
    },
  };
}

async function digestOn({ home }: RoomMachine): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(join(home, FILE_NAME), { highWaterMark: 2 ** 20 })) hash.update(chunk);
  return hash.digest('hex');
}
