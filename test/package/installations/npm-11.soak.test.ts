import { testReadmeCommands } from './readme-commands.ts';

testReadmeCommands({ npm: '11', node: '20' });
