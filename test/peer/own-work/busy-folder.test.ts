import { test } from 'node:test';
import { busyFolderMissing, followWhileProgramsWork } from './busy-folder.ts';

const SEED = Number(process.env.SEED ?? 1);

test(
  `programs work undisturbed in a followed folder, through 20 versions and kills (SEED=${SEED})`,
  { skip: busyFolderMissing },
  (t) => followWhileProgramsWork(t, SEED, 20),
);
