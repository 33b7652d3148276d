import { parse } from 'yaml';
import { files, textOf } from '../../scripts/sources.ts';

export type Map = Readonly<Record<string, unknown>>;

export interface Example {
  readonly where: string;
  readonly text: string;
  readonly document: unknown;
}

export interface Use {
  readonly where: string;
  readonly uses: string;
  readonly with: Map;
  /** The concurrency groups that the step runs in: the workflow's and the job's. */
  readonly groups: readonly string[];
}

export const isMap = (value: unknown): value is Map =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
export const mapOf = (value: unknown): Map => (isMap(value) ? value : {});
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

const listConcurrencyGroups = (scope: Map): readonly string[] => {
  const concurrency = scope['concurrency'];
  const group = isMap(concurrency) ? concurrency['group'] : concurrency;
  return typeof group === 'string' ? [group] : [];
};

const listUsesInSteps = (where: string, steps: unknown, groups: readonly string[]): readonly Use[] =>
  listOf(steps)
    .map(mapOf)
    .filter((step) => typeof step['uses'] === 'string')
    .map((step) => ({ where, uses: String(step['uses']), with: mapOf(step['with']), groups }));

/** Lists every `uses:` in a YAML example, which may be a workflow, a job or a list of steps. */
export const usesIn = ({ where, document }: Pick<Example, 'where' | 'document'>): readonly Use[] => {
  if (Array.isArray(document)) return listUsesInSteps(where, document, []);
  const top = mapOf(document);
  const groups = listConcurrencyGroups(top);
  const jobs = Object.values(mapOf(top['jobs'])).map(mapOf);
  return [
    ...listUsesInSteps(where, top['steps'], groups),
    ...jobs.flatMap((job) => listUsesInSteps(where, job['steps'], [...groups, ...listConcurrencyGroups(job)])),
    ...jobs.flatMap((job) => listUsesInSteps(where, [job], [...groups, ...listConcurrencyGroups(job)])),
  ];
};

export const isOurs = (uses: string): boolean => uses === './' || /^[\w.-]+\/canary-rollout@/.test(uses);
const parseYamlExample = (where: string, text: string): Example => ({ where, text, document: parse(text) });

const parseYamlCodeBlocks = (file: string): readonly Example[] =>
  [...textOf(file).matchAll(/^( *)```ya?ml\n([\s\S]*?)^\1```$/gm)].flatMap(([, indent = '', text = ''], index) =>
    text
      .replaceAll(new RegExp(`^${indent}`, 'gm'), '')
      .split(/^---$/m)
      .map((document) => parseYamlExample(`${file}, block ${index + 1}`, document)),
  );

export const workflowFiles = files('.github/workflows/*.yml', '.github/workflows/*.yaml');
export const workflows: readonly Example[] = workflowFiles.map((file) => parseYamlExample(file, textOf(file)));
const exampleWorkflows = files('examples/*/workflows/*.yml').map((file) => parseYamlExample(file, textOf(file)));
export const examples = [
  ...files('README.md', 'CONTRIBUTING.md', 'SECURITY.md', 'docs/**/*.md', 'examples/**/*.md').flatMap(
    parseYamlCodeBlocks,
  ),
  ...exampleWorkflows,
];
