import { test } from 'node:test';
import { enterPrivateNetwork } from '../../clients/private-network.ts';
import { missingClients } from './community.ts';
import { play } from './play.ts';

const options = { skip: enterPrivateNetwork() || missingClients(), timeout: 900_000 };

test('real clients get their totals in long outages, while they', options, (t) =>
  play(t, [
    ['pause and resume in a long outage, and are told to announce', 4],
    ['give up an announce to a frozen tracker', 9],
    ['pause and resume', 3],
  ]),
);

test('real clients get their totals if outages and moves alternate, while they', options, (t) =>
  play(t, [
    ['pause and resume while the tracker is frozen', 7],
    ['crash and return', 5],
    ['resume while the tracker is dead', 2],
    ['listen at another address and port', 8],
    ['pause and resume while the tracker is dead', 4],
    ['get another address from their router', 3],
    ['crash and return while the tracker is dead', 9],
    ['restart at another address', 6],
    ['announce to a frozen tracker', 2],
    ['resume while the tracker is dead', 11],
    ['pause and resume', 5],
  ]),
);
