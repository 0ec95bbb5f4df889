import { testReadmeCommands } from './readme-commands.ts';

// npm 12 does not run on Node 20. Node 22 is too old for the program too, so the install script must run.
testReadmeCommands({ npm: '12', node: '22' });
