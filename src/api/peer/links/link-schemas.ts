import { z } from 'zod';

export const LinkSchema = z.object({
  url: z
    .string()
    .meta({ description: 'Anybody who has it can download the content. It is also the URL of a web seed' }),
  otherUrls: z.array(z.string()).meta({ description: 'The same link at the other addresses of this machine' }),
  port: z.int().meta({ description: 'The TCP port that a firewall must admit' }),
  isLocal: z.boolean().meta({ description: 'Only this machine can open it' }),
});
export type LinkView = z.infer<typeof LinkSchema>;

export const ContentLinkSchema = z.object({ link: LinkSchema.nullable() });
export type ContentLinkView = z.infer<typeof ContentLinkSchema>;

export const NewLinkSchema = z
  .object({ port: z.int().min(0).max(65_535).optional().meta({ description: 'All links of a peer use one port' }) })
  .nullish();
