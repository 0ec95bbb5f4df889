// Packs the answers to one hand-out as they are on the disk, so with the marks that the user has written into them. A
// text file in the archive names whatever is not in it.

import { basename } from 'node:path';
import { localMinute } from '../../../runtime/text/local-time.ts';
import { shownName } from '../../../runtime/text/visible-text.ts';
import { answersOf, countOf, earlierVersionsOf, type ListedAnswer } from '../../../sharing/classroom/hand-in-counts.ts';
import type { Collection } from '../../../sharing/classroom/hand-ins.ts';
import type { ServedFile } from '../../../sharing/items/files/served-content.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import type { PeerService } from '../../../sharing/items/service/peer-service.ts';
import { lacksInWords } from '../../../sharing/items/share/left-out.ts';
import { folderOfSender } from '../../../sharing/send/sender-folder.ts';
import { type ZipStream, zipStream } from '../links/zip-stream.ts';
import { readableContent } from '../peer-routes.ts';

type ZippedFile = Pick<ServedFile, 'path' | 'size' | 'read'>;

const NOTES = 'Not included.txt';

/** @throws as `readableContent` */
export async function zipAnswers(
  collection: Collection,
  peer: LocalPeer,
  service: PeerService,
  signal: AbortSignal,
): Promise<ZipStream & { name: string }> {
  const { path, since } = collection.handOut;
  const top = `${basename(path)} answers ${localMinute(since).replaceAll(':', '.')}`;
  const notes = countOf(collection).missing.map(({ name, reason }) => `${shownName(name)}: ${reason}`);
  const files: ZippedFile[] = [];
  const taken = new Set<string>();
  const answers = answersOf(collection);
  const earlier = await earlierVersionsOf(answers);
  for (const answer of answers) {
    for (const folder of earlier.get(answer.id)!)
      notes.push(`${shownName(answer.from)}: an earlier hand-in is in ${folder}`);
    if (!answer.hasArrived || !peer.content(answer.id).layout) {
      notes.push(`${shownName(answer.path)} is incomplete, or cannot be opened`);
      continue;
    }
    const lacks = lacksInWords(answer.lacks);
    if (lacks) notes.push(`${shownName(answer.from)}: its answer ${lacks}`);
    const folder = `${top}/${freeFolder(answer, taken)}`;
    const item = await (await readableContent(peer, service, answer.id)).itemFiles();
    for await (const { path, file } of item.onDisk()) {
      if (file) files.push({ path: `${folder}/${path}`, size: file.size, read: file.read });
      else notes.push(`${shownName(answer.from)}: ${shownName(path)} was moved or deleted`);
    }
  }
  if (notes.length > 0) files.push(textFile(`${top}/${NOTES}`, [...new Set(notes)]));
  const served = files.map((file, index) => ({ ...file, index, isExecutable: false }));
  return { name: `${top}.zip`, ...(await zipStream({ name: top, files: served }, signal)) };
}

/** Namesakes may have sent items of one name. Many disks ignore case. */
function freeFolder({ from, path }: ListedAnswer, taken: Set<string>): string {
  const own = folderOfSender(from);
  for (let number = 1; ; number++) {
    const folder = number === 1 ? own : `${own} (${number})`;
    const key = `${folder}/${basename(path)}`.toLowerCase();
    if (taken.has(key)) continue;
    taken.add(key);
    return folder;
  }
}

function textFile(path: string, lines: readonly string[]): ZippedFile {
  const bytes = Buffer.from(lines.map((line) => `${line}\r\n`).join(''));
  return {
    path,
    size: bytes.length,
    async *read() {
      yield bytes;
    },
  };
}
