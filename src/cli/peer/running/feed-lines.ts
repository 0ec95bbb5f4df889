// What `list` says about feeds.

import type { FeedStatus } from '../../../sharing/base/peer-control.ts';
import { shownPath } from '../../terminal/output.ts';
import { type Column, tableLines, unlessEmpty } from '../../terminal/table.ts';
import { shortSha1 } from '../short-sha1.ts';

export function feedLines(feeds: readonly FeedStatus[]): string[] {
  if (feeds.length === 0) return [];
  const columns: Column<FeedStatus>[] = [
    { title: 'FEED', align: 'left', cell: ({ source }) => source },
    { title: 'STATE', align: 'left', cell: ({ state }) => state },
    { title: 'ADDED', align: 'right', cell: ({ counts }) => String(counts.added) },
    ...(['waiting', 'failed', 'retired'] as const).flatMap((name) => unlessEmpty([countColumn(name)], feeds)),
    { title: 'ID', align: 'left', cell: ({ id }) => shortSha1(id) },
    { title: 'FOLDER', align: 'left', cell: ({ folder }) => shownPath(folder) },
  ];
  const problems = feeds.flatMap(problemLines);
  return [...tableLines(columns, feeds), ...(problems.length > 0 ? ['', ...problems] : [])];
}

export function keptLine(path: string): string {
  return `${shownPath(path)} stays although its release is retired: it was edited, or the feed did not download it`;
}

function countColumn(name: keyof FeedStatus['counts']): Column<FeedStatus> {
  return { title: name.toUpperCase(), align: 'right', cell: ({ counts }) => String(counts[name] || '-') };
}

function problemLines({ source, problem, counts, failures, kept }: FeedStatus): string[] {
  const unnamed = counts.failed - failures.length;
  return [
    ...(problem === null ? [] : [problem]),
    ...failures.map((each) => `${each.name} ${each.problem}${each.nextTry === null ? '' : ' (will be tried again)'}`),
    ...(unnamed > 0 ? [`... and ${unnamed} more failures in ${source}`] : []),
    ...kept.map(keptLine),
  ];
}
