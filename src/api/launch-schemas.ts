// How an instance was started. It tells the other members, so that advice can name a command that works on its machine.

import { z } from 'zod';

const OptionsSchema = z
  .array(z.array(z.string()).min(1).max(2))
  .meta({ description: 'Each option with its value, if it has one. Paths are absolute' });

const ManagerSchema = z.object({
  kind: z.string().meta({ description: 'systemd, systemd-user, docker, podman or kubernetes' }),
  name: z.string().meta({ description: 'The unit, container or pod; empty if unknown' }),
  namespace: z.string().optional().meta({ description: 'The namespace of the pod' }),
});
export type Manager = z.infer<typeof ManagerSchema>;

const UpSchema = z.object({
  isLan: z.boolean(),
  folder: z.string().meta({ description: 'The folder that contains the data of all its instances' }),
  home: z
    .string()
    .nullable()
    .meta({ description: "The cluster's default folder, in which `up --lan` finds `folder`; null if it does not" }),
  keyFile: z.string().nullable().meta({ description: 'The file of the key, also if `up` created it' }),
  invitation: z
    .array(z.string())
    .nullable()
    .meta({ description: 'Arguments that a new machine needs too; null if it cannot join with `up --member`' }),
  instanceOptions: OptionsSchema.nullable().meta({
    description: 'If `up` runs several instances: the options of `tracker` that start this one alone',
  }),
});

const ClientAddressesSchema = z.object({
  listen: z
    .array(z.object({ protocol: z.string(), host: z.string(), port: z.number() }))
    .meta({ description: "The addresses of `--listen`. The machine's usual address stands for a wildcard" }),
  publicAddresses: z.array(z.string()),
  httpsHosts: z.array(z.string()).meta({ description: 'Names for which its certificate was valid when it started' }),
});
export type ClientAddresses = z.infer<typeof ClientAddressesSchema>;

export const LaunchSchema = z
  .object({
    program: z.string().meta({ description: '`swarmkeeper`, or a path if the program is not on the PATH' }),
    options: OptionsSchema,
    cluster: z.string(),
    data: z.string().meta({ description: 'The data folder of the instance' }),
    variables: z.array(z.string()).meta({ description: 'Names of the environment variables that hold its secrets' }),
    isWindows: z.boolean(),
    manager: ManagerSchema.nullable().meta({ description: 'What runs the command; null if a user does' }),
    up: UpSchema.nullable().meta({ description: 'Null if the command is `tracker`, and not `up`' }),
    clients: ClientAddressesSchema.optional().meta({
      description: 'Where else clients reach it. A stored launch may lack this',
    }),
  })
  .meta({ id: 'Launch' });
export type Launch = z.infer<typeof LaunchSchema>;
