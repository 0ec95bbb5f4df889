import { randomInt } from 'node:crypto';
import { test } from 'node:test';
import { busyFolderMissing, followWhileProgramsWork } from './busy-folder.ts';

const SEED = Number(process.env.SEED ?? randomInt(2 ** 31));
const VERSIONS = Number(process.env.VERSIONS ?? 500);
const OPTIONS = { skip: busyFolderMissing, timeout: 300_000 + VERSIONS * 10_000 };

test(
  `programs work undisturbed in a followed folder, through ${VERSIONS} versions and kills (SEED=${SEED})`,
  OPTIONS,
  (t) => followWhileProgramsWork(t, SEED, VERSIONS),
);
