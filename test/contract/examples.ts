import { parse } from 'yaml';
import { listRepositoryFiles, readRepositoryFile } from '../../scripts/sources.ts';

export type YamlMap = Readonly<Record<string, unknown>>;

export interface YamlExample {
  readonly where: string;
  readonly text: string;
  readonly document: unknown;
}

export interface WorkflowUse {
  readonly where: string;
  readonly uses: string;
  readonly with: YamlMap;
  /** The concurrency groups that the step runs in: the workflow's and the job's. */
  readonly groups: readonly string[];
}

export const isYamlMap = (value: unknown): value is YamlMap =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
export const asYamlMap = (value: unknown): YamlMap => (isYamlMap(value) ? value : {});
export const asYamlList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

const listConcurrencyGroups = (scope: YamlMap): readonly string[] => {
  const concurrency = scope['concurrency'];
  const group = isYamlMap(concurrency) ? concurrency['group'] : concurrency;
  return typeof group === 'string' ? [group] : [];
};

const listUsesInSteps = (where: string, steps: unknown, groups: readonly string[]): readonly WorkflowUse[] =>
  asYamlList(steps)
    .map(asYamlMap)
    .filter((step) => typeof step['uses'] === 'string')
    .map((step) => ({ where, uses: String(step['uses']), with: asYamlMap(step['with']), groups }));

/** Lists every `uses:` in a YAML example, which may be a workflow, a job or a list of steps. */
export const listWorkflowUses = ({
  where,
  document,
}: Pick<YamlExample, 'where' | 'document'>): readonly WorkflowUse[] => {
  if (Array.isArray(document)) return listUsesInSteps(where, document, []);
  const top = asYamlMap(document);
  const groups = listConcurrencyGroups(top);
  const jobs = Object.values(asYamlMap(top['jobs'])).map(asYamlMap);
  return [
    ...listUsesInSteps(where, top['steps'], groups),
    ...jobs.flatMap((job) => listUsesInSteps(where, job['steps'], [...groups, ...listConcurrencyGroups(job)])),
    ...jobs.flatMap((job) => listUsesInSteps(where, [job], [...groups, ...listConcurrencyGroups(job)])),
  ];
};

export const isCanaryRolloutAction = (uses: string): boolean => uses === './' || /^[\w.-]+\/canary-rollout@/.test(uses);
const parseYamlExample = (where: string, text: string): YamlExample => ({ where, text, document: parse(text) });

const parseYamlCodeBlocks = (file: string): readonly YamlExample[] =>
  [...readRepositoryFile(file).matchAll(/^( *)```ya?ml\n([\s\S]*?)^\1```$/gm)].flatMap(
    ([, indent = '', text = ''], index) =>
      text
        .replaceAll(new RegExp(`^${indent}`, 'gm'), '')
        .split(/^---$/m)
        .map((document) => parseYamlExample(`${file}, block ${index + 1}`, document)),
  );

export const workflowFiles = listRepositoryFiles('.github/workflows/*.yml', '.github/workflows/*.yaml');
export const repositoryWorkflows: readonly YamlExample[] = workflowFiles.map((file) =>
  parseYamlExample(file, readRepositoryFile(file)),
);
const exampleWorkflows = listRepositoryFiles('examples/*/workflows/*.yml').map((file) =>
  parseYamlExample(file, readRepositoryFile(file)),
);
export const documentedExamples = [
  ...listRepositoryFiles('README.md', 'CONTRIBUTING.md', 'SECURITY.md', 'docs/**/*.md', 'examples/**/*.md').flatMap(
    parseYamlCodeBlocks,
  ),
  ...exampleWorkflows,
];
