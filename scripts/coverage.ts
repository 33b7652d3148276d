// Prints the branch coverage of each folder of src/, from the files that `vitest run --coverage` wrote.
import { relative, sep } from 'node:path';
import { markdownTable } from 'markdown-table';
import { REPOSITORY_ROOT, readRepositoryFile } from './sources.ts';

type CoverageByFile = Readonly<Record<string, { readonly branches: Readonly<Record<'covered' | 'total', number>> }>>;

const { total: _total, ...files }: CoverageByFile = JSON.parse(readRepositoryFile('coverage/coverage-summary.json'));
const totalsByFolder = new Map<string, { covered: number; total: number }>();
for (const [file, { branches }] of Object.entries(files)) {
  const names = relative(REPOSITORY_ROOT, file).split(sep).slice(0, -1);
  // Only these folders have subfolders that are parts of the architecture.
  const maxDepth = ['adapters', 'core', 'front-ends', 'releases'].includes(names[1] ?? '') ? 3 : 2;
  for (let depth = 1; depth <= Math.min(names.length, maxDepth); depth += 1) {
    const folder = `${names.slice(0, depth).join('/')}/`;
    const { covered = 0, total = 0 } = totalsByFolder.get(folder) ?? {};
    totalsByFolder.set(folder, { covered: covered + branches.covered, total: total + branches.total });
  }
}

const rows = [...totalsByFolder].map(([folder, { covered, total }]) => [
  folder,
  `${((100 * covered) / total).toFixed(1)}%`,
  `${covered}/${total}`,
]);
console.log(markdownTable([['Folder', 'Covered', 'Branches'], ...rows.sort()], { align: ['l', 'r', 'r'] }));
console.log('\nCode that only the bundles run as real processes is not counted. coverage/index.html shows each line.');
