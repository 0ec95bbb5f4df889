import { answerCalls } from '../../../runtime/answer-calls.ts';
import { type Hashing, hashing } from './hashing-calls.ts';
import { type Scanning, scanning } from './scanning-calls.ts';

// A thread that finds and hashes the files of new torrents, one call at a time.

export type PieceHashing = Scanning & Hashing;

answerCalls<PieceHashing>({ ...scanning, ...hashing });
