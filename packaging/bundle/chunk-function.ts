// Turns a chunk, which is an ES module, into code for loader.ts. Every line keeps its number, so the chunk's source map stays right.

import { type ESTree, parseSync, Visitor } from 'rolldown/utils';

/** Replaces the keyword `import`, and is as long. */
export const LOAD = '__load';

type Edit = readonly [start: number, end: number, text: string];

/**
 * Returns an expression for a function that takes a `Load`, runs the chunk, and resolves to its exports.
 * @throws Error if the chunk changes a variable that it exports: importers get its value only once
 */
export function chunkFunction(name: string, code: string): string {
  const { program } = parseSync(name, code);
  const edits = importEdits(program);
  const exported = new Set<string>();
  const fields: string[] = [];
  for (const statement of program.body) {
    if (statement.type === 'ExportNamedDeclaration' && !statement.declaration && !statement.source) {
      for (const { local, exported: as } of statement.specifiers) {
        exported.add(nameOf(local));
        fields.push(field(nameOf(as), nameOf(local)));
      }
      edits.push([statement.start, statement.end, '']);
    } else if (statement.type === 'ExportDefaultDeclaration') {
      edits.push([statement.start, statement.declaration.start, 'const __default = ']);
      fields.push('default: __default');
    }
  }
  const changed = changedVariables(program).find((variable) => exported.has(variable));
  if (changed !== undefined) throw new Error(`${name} exports ${changed} and changes it; export a function instead`);
  return `(async function (${LOAD}) { "use strict"; ${edited(code, edits)}\nreturn { ${fields.join(', ')} };\n});\n`;
}

/** Returns an ES module that keeps its exports, but imports with the `Load` that `LOAD` must name. */
export function withLoad(name: string, code: string): string {
  return edited(code, importEdits(parseSync(name, code).program));
}

function importEdits(program: ESTree.Program): Edit[] {
  const edits: Edit[] = [];
  const replaceKeyword = ({ start }: ESTree.Span) => void edits.push([start, start + LOAD.length, LOAD]);
  new Visitor({
    ImportExpression: replaceKeyword,
    MetaProperty(node) {
      if (node.meta.name === 'import') replaceKeyword(node);
    },
    ImportDeclaration({ start, end, source, specifiers }) {
      const loaded = `await ${LOAD}(${source.raw});`;
      const whole = specifiers.find(({ type }) => type === 'ImportNamespaceSpecifier');
      const fields = specifiers
        .filter((each) => each !== whole)
        .map((each) => field(each.type === 'ImportSpecifier' ? nameOf(each.imported) : 'default', each.local.name));
      const targets = [...(whole ? [whole.local.name] : []), ...(fields.length ? [`{ ${fields.join(', ')} }`] : [])];
      edits.push([start, end, targets.map((target) => `const ${target} = ${loaded}`).join(' ') || loaded]);
    },
  }).visit(program);
  return edits;
}

/** Returns the variables of the top level to whose names a function assigns. */
function changedVariables(program: ESTree.Program): string[] {
  const assigned = new Set<string>();
  let depth = 0;
  const note = (target: ESTree.Node) => {
    if (depth > 0 && target.type === 'Identifier') assigned.add(target.name);
  };
  const functions = ['FunctionDeclaration', 'FunctionExpression', 'ArrowFunctionExpression'].flatMap((type) => [
    [type, () => depth++],
    [`${type}:exit`, () => depth--],
  ]);
  new Visitor({
    ...Object.fromEntries(functions),
    AssignmentExpression: ({ left }) => note(left),
    UpdateExpression: ({ argument }) => note(argument),
  }).visit(program);
  return program.body
    .flatMap((each) => (each.type === 'VariableDeclaration' && each.kind !== 'const' ? each.declarations : []))
    .flatMap(({ id }) => (id.type === 'Identifier' && assigned.has(id.name) ? id.name : []));
}

function edited(code: string, edits: Edit[]): string {
  let [result, done] = ['', 0];
  for (const [start, end, text] of edits.sort(([a], [b]) => a - b)) {
    result += code.slice(done, start) + text + code.slice(start, end).replace(/[^\n]/g, '');
    done = end;
  }
  return result + code.slice(done);
}

function field(key: string, value: string): string {
  return key === value ? key : `${key}: ${value}`;
}

function nameOf(name: ESTree.ModuleExportName): string {
  return name.type === 'Identifier' ? name.name : JSON.stringify(name.value);
}
