import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MARK } from '../../../../src/sharing/base/limits.ts';
import { FileTree, type TreeNode } from './file-tree.ts';
import { selectionOf } from './selection.ts';

/** @param files the marks of each path */
function treeOf(files: Record<string, number>, privatePaths: string[] = []): FileTree {
  const folders = Object.entries(files).map(([path, marks]) => {
    const names = path.split('/');
    return { names: [names.pop()!], path: names.join('/'), sizes: [1], marks: [marks] };
  });
  return new FileTree('exam', folders, privatePaths);
}

function nodesOf(node: TreeNode): TreeNode[] {
  return [node, ...(node.children ?? []).flatMap(nodesOf)];
}

function click(tree: FileTree, path: string, isTicked: boolean): void {
  tree.setTicked(nodesOf(tree.root).find((node) => node.path === path)!, isTicked);
}

const ticksOf = (tree: FileTree) => tree.ticks().map(({ path, isTicked }) => `${isTicked ? '+' : '-'}${path}`);

test('a click on a folder gives each private path in it a tick of its own', () => {
  const kept = MARK.unticked | MARK.secret;
  const tree = treeOf({ a: 0, 'b/.ssh/config': kept, 'b/.ssh/id_rsa': kept, 'c/.env': kept }, [
    'b/.ssh',
    'b/.ssh/id_rsa',
    'c/.env',
  ]);
  assert.deepEqual(ticksOf(tree), []);
  click(tree, 'b', true);
  assert.deepEqual(ticksOf(tree), ['+b', '+b/.ssh', '+b/.ssh/id_rsa']);
});

test('notable files come first, and a small folder opens to show them', () => {
  const { received, secret, changed } = MARK;
  const tree = treeOf({ a10: 0, a9: 0, 'b/old': 0, c: changed, 'd/x': 0, 'd/y': MARK.new, e: secret, 'f/x': received });
  assert.deepEqual(
    tree.rows().map(({ node }) => node.path),
    ['', 'f', 'e', 'd', 'd/y', 'd/x', 'c', 'b', 'a9', 'a10'],
  );
});

test('ticks cover later files only where the user has clicked a folder', () => {
  const tree = treeOf({ 'a/x': 0, 'a/y': 0, 'b/x': 0, 'b/log': MARK.unticked, 'c/x': MARK.unticked });
  assert.deepEqual(ticksOf(tree), []);
  click(tree, 'a', false);
  click(tree, 'a/x', true);
  click(tree, 'b', true);
  click(tree, 'c/x', true);
  assert.deepEqual(ticksOf(tree).sort(), ['+a/x', '+b/log', '+c/x', '-a']);
});

test('after any clicks, the ticks lead to exactly the ticked files', async () => {
  const paths = ['a', 'b/a', 'b/b', 'b/c/a', 'b/c/b', 'c/a/a', 'd/a'];
  const starts = fc.array(fc.boolean(), { minLength: paths.length, maxLength: paths.length });
  await fc.assert(
    fc.property(starts, fc.array(fc.tuple(fc.nat(), fc.boolean())), (isOut, clicks) => {
      const tree = treeOf(Object.fromEntries(paths.map((path, at) => [path, isOut[at] ? MARK.unticked : 0])));
      const nodes = nodesOf(tree.root);
      for (const [index, isTicked] of clicks) tree.setTicked(nodes[index % nodes.length], isTicked);
      const ticks = tree.ticks();
      for (const leaf of tree.leaves) {
        const tick = ticks.findLast(({ path }) => path === '' || `${leaf.path}/`.startsWith(`${path}/`));
        assert.equal(tick?.isTicked ?? leaf.tickedAtStart > 0, leaf.ticked > 0, leaf.path);
      }
      assert.equal(tree.root.ticked, selectionOf(tree, null).files);
    }),
    { numRuns: 1_000 },
  );
});

test('unticking a file that machines have removes it, and ticking one again takes that back', () => {
  const tree = treeOf({ kept: 0, fresh: MARK.new, out: MARK.unticked });
  const none = { count: 0, paths: [] };
  const changes = { added: none, changed: none, removed: { count: 2, paths: ['gone', 'out'] } };
  for (const path of ['kept', 'fresh']) click(tree, path, false);
  click(tree, 'out', true);
  const { added, removed, broughtBack } = selectionOf(tree, changes);
  assert.deepEqual([added, removed, broughtBack.paths], [0, { count: 2, paths: ['kept', 'gone'] }, ['out']]);
});
