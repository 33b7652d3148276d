import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { listRepositoryFiles, readRepositoryFile } from '../../scripts/sources.ts';
import {
  asYamlList,
  asYamlMap,
  documentedExamples,
  isCanaryRolloutAction,
  isYamlMap,
  listWorkflowUses,
  repositoryWorkflows,
  type WorkflowUse,
  workflowFiles,
} from './examples.ts';

const COMMANDS = ['run', 'plan', 'status', 'pause', 'resume', 'promote', 'abort', 'rollback', 'sweep', 'migrate'];
const CONTROL_COMMANDS = ['status', 'pause', 'resume', 'promote', 'abort', 'rollback', 'sweep'];

/** Lists the values that a step's `command` can have: its literal text, or the string literals in its expression. */
const listPossibleCommands = (use: WorkflowUse): readonly string[] => {
  const commandInput = String(use.with['command'] ?? 'run');
  if (!commandInput.includes('{{')) return [commandInput];
  return [...commandInput.replaceAll(/\w+\([^()]*\)/g, '').matchAll(/'([^']*)'/g)].map(([, word = '']) => word);
};

const isControlStep = (use: WorkflowUse): boolean =>
  isCanaryRolloutAction(use.uses) && listPossibleCommands(use).some((word) => CONTROL_COMMANDS.includes(word));
const isReleaseStep = (use: WorkflowUse): boolean =>
  isCanaryRolloutAction(use.uses) &&
  listPossibleCommands(use).some((word) => ![...CONTROL_COMMANDS, 'migrate'].includes(word));

/** Lists the control commands that share a concurrency group with a release, and so would queue behind it. */
const listQueuedControlSteps = (uses: readonly WorkflowUse[]): readonly string[] => {
  const releaseGroups = uses.filter(isReleaseStep).flatMap((use) => use.groups);
  return uses
    .filter((use) => isControlStep(use) && use.groups.some((group) => releaseGroups.includes(group)))
    .map((use) => `${use.where}: ${String(use.with['command'])}`);
};

const allUses = [...repositoryWorkflows, ...documentedExamples].flatMap(listWorkflowUses);

const action = asYamlMap(parse(readRepositoryFile('action.yml')));

describe('the workflow scanner', () => {
  test('finds a control command that would queue behind its release', () => {
    const release = parse('concurrency: a\njobs: { x: { steps: [{ uses: ./ }] } }');
    const control = parse(
      'jobs: { y: { concurrency: { group: a }, steps: [{ uses: OWNER/canary-rollout@v1, with: { command: abort } }] } }',
    );

    expect(
      listQueuedControlSteps([release, control].flatMap((document) => listWorkflowUses({ where: 'here', document }))),
    ).toEqual(['here: abort']);
  });

  test('accepts a control command without a concurrency group, or with a different one', () => {
    const documents = [
      parse('concurrency: a\njobs: { x: { steps: [{ uses: ./ }] } }'),
      parse('jobs: { y: { steps: [{ uses: ./, with: { command: abort } }] } }'),
      parse('concurrency: b\nsteps: [{ uses: ./, with: { command: abort } }]'),
    ];

    expect(
      listQueuedControlSteps(documents.flatMap((document) => listWorkflowUses({ where: 'here', document }))),
    ).toEqual([]);
  });

  test('finds the commands that a workflow expression can choose from', () => {
    const command = `$${'{{'} inputs.a || startsWith(github.b, '/canary abort') && 'abort' || 'status' }}`;
    const document = { steps: [{ uses: './', with: { command } }] };

    expect(listWorkflowUses({ where: 'here', document }).map(listPossibleCommands)).toEqual([['abort', 'status']]);
    expect(listWorkflowUses({ where: 'here', document }).map(isReleaseStep)).toEqual([false]);
  });
});

describe("this repository's workflows", () => {
  test('.github/workflows has exactly the expected workflows', () => {
    const names = ['check-dist', 'ci', 'codeql', 'example-release', 'manual-release', 'nightly', 'release'];

    expect(workflowFiles).toEqual(names.map((name) => `.github/workflows/${name}.yml`));
  });

  test('workflows pin every action by commit SHA, with its version in a comment', () => {
    const lines = workflowFiles.flatMap((file) =>
      readRepositoryFile(file)
        .split('\n')
        .filter((line) => /^\s*(?:- )?uses:/.test(line))
        .map((line) => `${file}: ${line.trim()}`),
    );
    const unpinned = lines.filter(
      (line) => !/uses: (?:\.\/$|[\w.-]+(?:\/[\w.-]+)+@[0-9a-f]{40} # v\d+\.\d+\.\d+$)/.test(line),
    );

    expect(lines.length).toBeGreaterThan(0);
    expect(unpinned).toEqual([]);
  });

  test('workflows pin each action to the same commit everywhere', () => {
    const commits = new Map<string, Set<string>>();
    for (const { uses } of repositoryWorkflows.flatMap(listWorkflowUses).filter((use) => use.uses !== './')) {
      const repository = uses.split('@')[0]?.split('/').slice(0, 2).join('/') ?? uses;
      commits.set(repository, (commits.get(repository) ?? new Set()).add(uses.split('@')[1] ?? ''));
    }

    expect([...commits].filter(([, commitSet]) => commitSet.size !== 1)).toEqual([]);
  });

  test('workflows set top-level `permissions`, which are read-only except in the example releases', () => {
    const overPrivileged = repositoryWorkflows.filter(({ document }) => {
      const permissions = asYamlMap(document)['permissions'];
      const isExample = /example-release|manual-release/.test(
        JSON.stringify(asYamlMap(document)['name']).replace(' ', '-'),
      );
      const writes = Object.values(asYamlMap(permissions)).filter((permission) => permission !== 'read');
      return !isYamlMap(permissions) || (!isExample && writes.length > 0);
    });

    expect(overPrivileged.map(({ where }) => where)).toEqual([]);
  });

  test('workflows check out with `persist-credentials: false`', () => {
    const checkouts = repositoryWorkflows
      .flatMap(listWorkflowUses)
      .filter((use) => use.uses.startsWith('actions/checkout@'));

    expect(checkouts.length).toBeGreaterThan(0);
    expect(checkouts.filter((use) => use.with['persist-credentials'] !== false)).toEqual([]);
  });

  test('workflows put no expression into a `run` script', () => {
    const withInlineExpressions = repositoryWorkflows.flatMap(({ where, document }) =>
      Object.values(asYamlMap(asYamlMap(document)['jobs']))
        .flatMap((job) => asYamlList(asYamlMap(job)['steps']).map(asYamlMap))
        .filter((step) => String(step['run'] ?? '').includes('${{'))
        .map(() => where),
    );

    expect(withInlineExpressions).toEqual([]);
  });
});

test('the release workflow can publish this version under the tag that the docs use', () => {
  const { version }: { version: string } = JSON.parse(readRepositoryFile('package.json'));
  const refs = allUses
    .filter(({ uses }) => uses !== './' && isCanaryRolloutAction(uses))
    .map(({ uses }) => uses.split('@')[1]);

  expect([...new Set(refs)]).toEqual([`v${version.split('.')[0]}`]);
  expect(readRepositoryFile('CHANGELOG.md')).toContain(`\n## ${version} `);
});

describe('example workflows', () => {
  test('example steps use only inputs that action.yml defines', () => {
    const known = Object.keys(asYamlMap(action['inputs']));
    const actionSteps = allUses.filter((use) => isCanaryRolloutAction(use.uses));
    const unknown = actionSteps.flatMap((use) =>
      Object.keys(use.with)
        .filter((input) => !known.includes(input))
        .map((input) => `${use.where}: ${input}`),
    );

    expect(actionSteps.length).toBeGreaterThan(0);
    expect(unknown).toEqual([]);
  });

  test('workflows and docs use only outputs that action.yml defines', () => {
    const known = Object.keys(asYamlMap(action['outputs']));
    const texts = [...workflowFiles, ...listRepositoryFiles('README.md', 'docs/**/*.md')].map(
      (file) => [file, readRepositoryFile(file)] as const,
    );
    const named = texts.flatMap(([file, text]) =>
      [...text.matchAll(/steps\.canary\.outputs\.([\w-]+)/g)].map((match) => `${file}: ${match[1]}`),
    );

    expect(named.length).toBeGreaterThan(0);
    expect(named.filter((entry) => !known.includes(entry.split(': ')[1] ?? ''))).toEqual([]);
  });

  test('every whole release workflow has a concurrency group with `cancel-in-progress: false`', () => {
    const releaseWorkflows = [...repositoryWorkflows, ...documentedExamples].filter(
      (example) => isYamlMap(asYamlMap(example.document)['jobs']) && listWorkflowUses(example).some(isReleaseStep),
    );
    const violations = releaseWorkflows.filter(({ document }) => {
      const scopes = [asYamlMap(document), ...Object.values(asYamlMap(asYamlMap(document)['jobs'])).map(asYamlMap)];
      return !scopes.some((scope) => asYamlMap(scope['concurrency'])['cancel-in-progress'] === false);
    });

    expect(releaseWorkflows.length).toBeGreaterThan(1);
    expect(violations.map(({ where }) => where)).toEqual([]);
  });

  test('no example lets a control command queue behind the release that it controls', () => {
    // A run holds its workflow's concurrency group, so its own later jobs do not wait for that group.
    const steps = [...repositoryWorkflows, ...documentedExamples].flatMap((example) => {
      const uses = listWorkflowUses(example);
      const holdsWorkflowGroup = 'concurrency' in asYamlMap(example.document) && uses.some(isReleaseStep);
      // The steps of one job share their list of groups, and a later step of the release's job waits for none of them.
      const releaseJobGroups = uses.filter(isReleaseStep).map(({ groups }) => groups);
      return uses
        .filter((use) => !(isControlStep(use) && releaseJobGroups.includes(use.groups)))
        .map((use) => (holdsWorkflowGroup && isControlStep(use) ? { ...use, groups: use.groups.slice(1) } : use));
    });

    expect(listQueuedControlSteps(steps)).toEqual([]);
  });

  test('examples use only existing commands, and cover every control command', () => {
    const commands = allUses.filter((use) => isCanaryRolloutAction(use.uses)).flatMap(listPossibleCommands);

    expect(commands.filter((command) => !COMMANDS.includes(command))).toEqual([]);
    expect(CONTROL_COMMANDS.filter((command) => !commands.includes(command))).toEqual([]);
  });
});

test('action.yml has expressions only in input defaults, where the runner evaluates them', () => {
  const lines = readRepositoryFile('action.yml')
    .split('\n')
    .filter((line) => line.includes('${' + '{'));

  expect(lines.length).toBeGreaterThan(0);
  expect(lines.filter((line) => !/^ {4}default: /.test(line))).toEqual([]);
});
