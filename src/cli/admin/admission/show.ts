import { AdmissionSchema, BusiestNetworksSchema } from '../../../api/admission-schemas.ts';
import { MAX_PAGE } from '../../../api/schemas.ts';
import { visibleText } from '../../../runtime/text/visible-text.ts';
import type { AdmissionList, AdmissionMode } from '../../../tracker/base/admission.ts';
import { printJson, printLine } from '../../terminal/output.ts';
import { type AdmissionClient, counted } from './admission-client.ts';

const MEANINGS: Readonly<Record<AdmissionMode, string>> = {
  open: 'every content is served, and no list is in force',
  deny: 'all contents are served except those on the deny-list',
  allow: 'only the contents on the allow-list are served, except those on the deny-list',
};

/** Prints the rules as comments, and then one list, so that `import` can read the output. @param list by default that of the mode */
export async function show(client: AdmissionClient, wanted: AdmissionList | undefined, json: boolean): Promise<void> {
  const summary = await client.summary();
  const { mode, sizes, blockedNetworks, followed } = summary;
  const list = wanted ?? (mode === 'open' ? undefined : mode);
  const comments = [
    `The mode is ${mode}: ${MEANINGS[mode]}.`,
    `The allow-list has ${counted(sizes.allow, 'info-hash')}, and the deny-list ${sizes.deny}.`,
    ...followed.map(({ instance, list, path }) => `${instance} replaces the ${list}-list with ${path}.`),
    ...blockedNetworks.map((network) => `The network ${network} is blocked.`),
    ...(list && sizes[list] > 0 ? [`The ${list}-list:`] : []),
  ];
  if (json) printJson({ event: 'admission', ...summary });
  else for (const comment of comments) printLine(`# ${visibleText(comment)}`);
  if (list === undefined) return;
  for (let after = ''; ;) {
    const { sha1s, names, next } = await client.ask(`?list=${list}&limit=${MAX_PAGE}${after}`, AdmissionSchema);
    for (const sha1 of sha1s) {
      const name = names[sha1] ?? null;
      if (json) printJson({ event: 'listed', list, sha1, name });
      else printLine(name === null ? sha1 : `${sha1}  ${visibleText(name)}`);
    }
    if (next === null) return;
    after = `&after=${next}`;
  }
}

export async function showBusiestNetworks(client: AdmissionClient, json: boolean): Promise<void> {
  const { networks } = await client.ask('/busiest-networks', BusiestNetworksSchema);
  if (networks.length === 0 && !json) printLine('The tracker has no peers.');
  const width = Math.max(...networks.map(({ network }) => network.length));
  for (const { network, peers } of networks) {
    if (json) printJson({ event: 'network', network, peers });
    else printLine(`${network.padEnd(width)}  ${counted(peers, 'peer')}`);
  }
}
