import { test } from 'node:test';
import { busyFolderMissing, followWhileProgramsWork } from './busy-folder.ts';

/** Its versions delete a folder and bring it back. It has both kinds of kills, double kills, and a missed version. */
const SEED = Number(process.env.SEED ?? 9);
const VERSIONS = 6;

test(
  `programs work undisturbed in a followed folder, through ${VERSIONS} versions and kills (SEED=${SEED})`,
  { skip: busyFolderMissing },
  (t) => followWhileProgramsWork(t, SEED, VERSIONS),
);
