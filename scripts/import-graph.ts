// Draws the imports between the folders of src/ for docs/architecture.md.
import { posix } from 'node:path';
import { listImportSpecifiers, listRepositoryFiles, readRepositoryFile } from './sources.ts';

/** The caption of each folder of src/. */
const CAPTIONS: Readonly<Record<string, string>> = {
  'front-ends': 'the action and the CLI',
  releases: 'the commands, whole releases, Flagger and Argo Rollouts',
  adapters: 'routers, metrics providers, the API server, GitHub',
  preflight: 'checks the cluster and makes the plan',
  config: 'turns inputs into a spec',
  migrate: 'converts the configuration of other tools',
  report: 'summary, comment, result and page',
  core: 'the rollout, the canary analysis and the workloads',
  base: 'model, stored formats, ports, findings and helpers',
};

const getModuleName = (file: string): string => file.split('/')[1] ?? '';

type ModuleGraph = ReadonlyMap<string, ReadonlySet<string>>;

const buildModuleGraph = (): ModuleGraph => {
  const imports = new Map<string, Set<string>>();
  for (const file of listRepositoryFiles('src/**/*.ts')) {
    const from = getModuleName(file);
    const targets = imports.get(from) ?? new Set<string>();
    imports.set(from, targets);
    for (const specifier of listImportSpecifiers(readRepositoryFile(file)).filter((candidate) =>
      candidate.startsWith('.'),
    )) {
      const to = getModuleName(posix.join(posix.dirname(file), specifier));
      if (to !== from) targets.add(to);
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
  const nodes = [...imports.keys()]
    .sort()
    .map((name) => `  ${toMermaidId(name)}["<b>${name}/</b><br>${CAPTIONS[name]}"]`);
  const arrows = [...imports].flatMap(([from, targets]) =>
    [...targets].map((to) => `  ${toMermaidId(from)} --> ${toMermaidId(to)}`),
  );
  return ['```mermaid', 'flowchart TD', ...nodes, ...arrows.sort(), '```'].join('\n');
};
