import { test } from 'node:test';
import { enterPrivateNetwork } from '../../clients/private-network.ts';
import { missingClients } from './community.ts';
import { play } from './play.ts';

const skip = enterPrivateNetwork() || missingClients();

test('real clients get the totals that they report, and leave no ghosts, while they', { skip }, (t) =>
  play(t, [
    ['pause and resume', 5],
    ['restart at another address', 3],
    ['get another address from their router', 2],
    ['listen at another address and port', 4],
    ['resume while the tracker is dead', 12],
    ['pause and resume while the tracker is dead', 3],
    ['crash and return while the tracker is dead', 6],
    ['announce to a frozen tracker', 2],
    ['pause and resume while the tracker is frozen', 5],
  ]),
);
