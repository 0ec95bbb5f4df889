import { testManyRounds } from './many-rounds.ts';

testManyRounds({ firewalls: false });
