import { testReadmeCommands } from './readme-commands.ts';

testReadmeCommands({ npm: '10', node: '20' });
