// Draws the imports between the folders of src/ for docs/architecture.md.
import { posix } from 'node:path';
import { files, importsOf, textOf } from './sources.ts';

/** Their subfolders are different layers. */
const SPLIT: readonly string[] = ['rollout', 'kube'];

/** Nearly every module imports these, so arrows to them would show nothing. */
const SHARED: readonly string[] = ['findings', 'kube/objects', 'ports', 'model', 'util'];

const moduleOf = (file: string): string => {
  const [, first = '', second = ''] = file.split('/');
  return SPLIT.includes(first) ? `${first}/${second}` : first;
};

type Imports = ReadonlyMap<string, ReadonlySet<string>>;

const importsByModule = (): Imports => {
  const imports = new Map<string, Set<string>>();
  for (const file of files('src/**/*.ts')) {
    const from = moduleOf(file);
    if (SHARED.includes(from)) continue;
    const own = imports.get(from) ?? new Set<string>();
    imports.set(from, own);
    for (const specifier of importsOf(textOf(file)).filter((one) => one.startsWith('.'))) {
      const to = moduleOf(posix.join(posix.dirname(file), specifier));
      if (to !== from && !SHARED.includes(to)) own.add(to);
    }
  }
  return imports;
};

/** A Set is iterated to its end while it grows, and a cycle adds nothing to it. */
const reaches = (imports: Imports, from: string, to: string): boolean => {
  const reached = new Set(imports.get(from));
  for (const one of reached) for (const next of imports.get(one) ?? []) reached.add(next);
  return reached.has(to);
};

/** Drops, one at a time, each arrow that the remaining ones imply. A cycle stays visible. */
const reduced = (imports: Imports): Imports => {
  const kept = new Map([...imports].map(([from, own]) => [from, new Set(own)]));
  for (const [from, own] of kept)
    for (const to of [...own].sort()) {
      own.delete(to);
      if (!reaches(kept, from, to)) own.add(to);
    }
  return kept;
};

const idOf = (name: string): string => name.replaceAll(/\W/g, '_');

/** As GitHub draws it: https://docs.github.com/get-started/writing-on-github/working-with-advanced-formatting/creating-diagrams */
export const importGraph = (): string => {
  const imports = reduced(importsByModule());
  const nodes = [...imports.keys()].sort().map((name) => `  ${idOf(name)}["${name}"]`);
  const arrows = [...imports].flatMap(([from, own]) => [...own].map((to) => `  ${idOf(from)} --> ${idOf(to)}`));
  return ['```mermaid', 'flowchart LR', ...nodes, ...arrows.sort(), '```'].join('\n');
};
