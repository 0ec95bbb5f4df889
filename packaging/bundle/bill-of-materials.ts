import type { Library } from './libraries.ts';

/** Its name in `dist/`. Scanners recognize the ending. */
export const BILL_OF_MATERIALS = 'swarmkeeper.cdx.json';

/**
 * Returns a CycloneDX 1.6 document that lists the libraries, because scanners cannot recognize them inside a bundle. It has no date
 * and no serial number, so the same source always gives the same file.
 */
export function billOfMaterials(program: Library, libraries: readonly Library[]): string {
  const byUrl = new Map(libraries.map((library) => [packageUrl(library), library]));
  const urls = [...byUrl.keys()].sort();
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: { type: 'application', 'bom-ref': program.name, ...fieldsOf(program) } },
    components: urls.map((purl) => ({ type: 'library', 'bom-ref': purl, purl, ...fieldsOf(byUrl.get(purl)!) })),
    dependencies: [{ ref: program.name, dependsOn: urls }],
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}

function fieldsOf({ name, version, license }: Library): object {
  return { name, version, licenses: [{ expression: license }] };
}

function packageUrl({ name, version }: Library): string {
  return `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`;
}
