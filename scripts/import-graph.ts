// Draws the imports between the folders of src/ for docs/architecture.md.
import { posix } from 'node:path';
import { listImportSpecifiers, listRepositoryFiles, readRepositoryFile } from './sources.ts';

/** The subfolders of these folders belong to different layers, so they are drawn separately. */
const SPLIT_FOLDERS: readonly string[] = ['rollout', 'kube'];

/** Nearly every module imports these, so arrows to them would show nothing. */
const SHARED_MODULES: readonly string[] = ['findings', 'kube/objects', 'ports', 'model', 'util'];

const getModuleName = (file: string): string => {
  const [, first = '', second = ''] = file.split('/');
  return SPLIT_FOLDERS.includes(first) ? `${first}/${second}` : first;
};

type ModuleGraph = ReadonlyMap<string, ReadonlySet<string>>;

const buildModuleGraph = (): ModuleGraph => {
  const imports = new Map<string, Set<string>>();
  for (const file of listRepositoryFiles('src/**/*.ts')) {
    const from = getModuleName(file);
    if (SHARED_MODULES.includes(from)) continue;
    const targets = imports.get(from) ?? new Set<string>();
    imports.set(from, targets);
    for (const specifier of listImportSpecifiers(readRepositoryFile(file)).filter((candidate) =>
      candidate.startsWith('.'),
    )) {
      const to = getModuleName(posix.join(posix.dirname(file), specifier));
      if (to !== from && !SHARED_MODULES.includes(to)) targets.add(to);
    }
  }
  return imports;
};

/** Iterating over a Set also visits the items that are added meanwhile. A cycle adds none, so the loop ends. */
const isModuleReachable = (imports: ModuleGraph, from: string, to: string): boolean => {
  const reached = new Set(imports.get(from));
  for (const moduleName of reached) for (const next of imports.get(moduleName) ?? []) reached.add(next);
  return reached.has(to);
};

/** Drops, one at a time, each arrow that the remaining ones imply. A cycle stays visible. */
const computeTransitiveReduction = (imports: ModuleGraph): ModuleGraph => {
  const reducedGraph = new Map([...imports].map(([from, targets]) => [from, new Set(targets)]));
  for (const [from, targets] of reducedGraph)
    for (const to of [...targets].sort()) {
      targets.delete(to);
      if (!isModuleReachable(reducedGraph, from, to)) targets.add(to);
    }
  return reducedGraph;
};

const toMermaidId = (name: string): string => name.replaceAll(/\W/g, '_');

/**
 * Renders the import graph as a Mermaid flowchart, which GitHub draws:
 * https://docs.github.com/get-started/writing-on-github/working-with-advanced-formatting/creating-diagrams
 */
export const renderImportGraph = (): string => {
  const imports = computeTransitiveReduction(buildModuleGraph());
  const nodes = [...imports.keys()].sort().map((name) => `  ${toMermaidId(name)}["${name}"]`);
  const arrows = [...imports].flatMap(([from, targets]) =>
    [...targets].map((to) => `  ${toMermaidId(from)} --> ${toMermaidId(to)}`),
  );
  return ['```mermaid', 'flowchart LR', ...nodes, ...arrows.sort(), '```'].join('\n');
};
