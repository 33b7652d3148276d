import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { readRepositoryFile } from '../../scripts/sources.ts';
import { COMMENT_COMMANDS } from '../../src/adapters/github/chatops.ts';
import {
  asYamlList,
  asYamlMap,
  documentedExamples,
  isCanaryRolloutAction,
  listWorkflowUses,
  repositoryWorkflows,
} from './examples.ts';

const WORKFLOW_FILE = 'examples/chatops/workflows/chatops.yml';
const workflow = asYamlMap(parse(readRepositoryFile(WORKFLOW_FILE)));
const jobs = Object.entries(asYamlMap(workflow['jobs'])).map(([name, job]) => [name, asYamlMap(job)] as const);

/** The parts of a triggering event that a workflow expression can read. */
interface TriggerEvent {
  readonly inputs?: { readonly command?: string };
  readonly body?: string;
  readonly isIssue?: boolean;
}

/**
 * Evaluates the subset of GitHub expressions that these workflows use. The operators match JavaScript's, and the
 * functions ignore case (https://docs.github.com/en/actions/reference/workflows-and-actions/expressions).
 */
const evaluateExpression = (expression: string, { inputs = {}, body, isIssue = false }: TriggerEvent): unknown => {
  const text = expression.replaceAll(/\$\{\{|\}\}/g, '').trim();
  const event = {
    issue: body === undefined || isIssue ? {} : { pull_request: { url: 'https://example.com' } },
    comment: body === undefined ? {} : { body },
    repository: { default_branch: 'main' },
  };
  const startsWith = (value: unknown, prefix: string): boolean =>
    String(value ?? '')
      .toLowerCase()
      .startsWith(prefix.toLowerCase());
  const contains = (list: readonly string[], value: unknown): boolean =>
    list.some((item) => item.toLowerCase() === String(value ?? '').toLowerCase());
  const run = new Function('inputs', 'github', 'startsWith', 'contains', 'fromJSON', `return (${text});`);
  return run(inputs, { event }, startsWith, contains, JSON.parse);
};

const getJobCommand = (job: ReturnType<typeof asYamlMap>): string =>
  String(
    asYamlList(job['steps'])
      .map(asYamlMap)
      .filter((step) => isCanaryRolloutAction(String(step['uses'])))
      .map((step) => asYamlMap(step['with'])['command'])[0],
  );

/** Lists the jobs that an event would start, each with the command that it passes to the action. */
const listStartedJobs = (trigger: TriggerEvent): readonly string[] =>
  jobs
    .filter(([, job]) => Boolean(evaluateExpression(String(job['if']), trigger)))
    .map(([name, job]) => {
      const command = getJobCommand(job);
      return `${name}: ${String(command.includes('{{') ? evaluateExpression(command, trigger) : command)}`;
    });

describe('the example ChatOps workflow', () => {
  test.each([
    ['/canary abort', ['steer: abort']],
    ['/canary pause\r\nbecause', ['steer: pause']],
    ['/canary status', ['steer: status']],
    ['/canary promote', ['advance: promote']],
    ['/canary resume 5f3a9c', ['advance: resume']],
    ['/canary rollback', ['steer: rollback']],
    ['/canary abrot', ['steer: status']],
    ['/canary $(id)', ['steer: status']],
    ['thanks!', []],
    ['> /canary abort', []],
    ['/canaryabort', []],
  ])('maps the pull request comment %j to the jobs %j', (body, expected) => {
    expect(listStartedJobs({ body })).toEqual(expected);
  });

  test('starts no job for a command in an issue comment', () => {
    expect(COMMENT_COMMANDS.flatMap((name) => listStartedJobs({ body: `/canary ${name}`, isIssue: true }))).toEqual([]);
  });

  test('sends a manual command to the same job as a comment, except `rollback`, which has its own job', () => {
    const dispatchedJobs = COMMENT_COMMANDS.map((command) => listStartedJobs({ inputs: { command } }));

    expect(dispatchedJobs).toEqual([
      ['steer: status'],
      ['steer: pause'],
      ['advance: resume'],
      ['advance: promote'],
      ['steer: abort'],
      ['rollback: rollback'],
    ]);
  });

  test('offers the same commands in `workflow_dispatch` as in comments', () => {
    const dispatch = asYamlMap(asYamlMap(workflow['on'])['workflow_dispatch']);
    const options = asYamlList(asYamlMap(asYamlMap(dispatch['inputs'])['command'])['options']);

    expect([...options].sort()).toEqual([...COMMENT_COMMANDS].sort());
  });

  test('requires the production environment for the jobs that resume, promote or roll back', () => {
    const environments = Object.fromEntries(jobs.map(([name, job]) => [name, job['environment'] ?? null]));

    expect(environments).toEqual({ steer: null, advance: 'production', rollback: 'production' });
  });

  test('the ChatOps workflow has no concurrency group, so commands never queue', () => {
    const scopes = [workflow, ...jobs.map(([, job]) => job)];

    expect(scopes.filter((scope) => 'concurrency' in scope)).toEqual([]);
  });

  test('the ChatOps workflow runs only on new comments and manual dispatch, and checks out no code', () => {
    expect(Object.keys(asYamlMap(workflow['on']))).toEqual(['issue_comment', 'workflow_dispatch']);
    expect(asYamlMap(asYamlMap(workflow['on'])['issue_comment'])['types']).toEqual(['created']);
    const checkouts = listWorkflowUses({ where: WORKFLOW_FILE, document: workflow }).filter((use) =>
      use.uses.startsWith('actions/checkout@'),
    );
    expect(checkouts).toEqual([]);
  });

  test('the ChatOps workflow has no `run` step, and defaults to `contents: read`', () => {
    const steps = jobs.flatMap(([, job]) => asYamlList(job['steps']).map(asYamlMap));

    expect(steps.filter((step) => 'run' in step)).toEqual([]);
    expect(workflow['permissions']).toEqual({ contents: 'read' });
  });
});

describe('untrusted input in workflows and examples', () => {
  /** Matches event fields that any GitHub user can control. */
  const UNTRUSTED_CONTEXT =
    /github\.head_ref|github\.event\.(?:comment|issue|review|discussion|head_commit|pull_request\.(?:title|body|head\.ref))/;
  const removeSafeUses = (text: string): string =>
    text
      .replaceAll(/startsWith\(github\.event\.comment\.body, '[^']*'\)/g, '')
      .replaceAll(/github\.event\.issue\.pull_request\b/g, '');
  const untrustedUsers = [...repositoryWorkflows, ...documentedExamples]
    .map(({ where, document }) => ({ where, text: JSON.stringify(document) }))
    .filter(({ text }) => UNTRUSTED_CONTEXT.test(text));

  test('workflows only prefix-match untrusted event text, and never pass it on', () => {
    expect(untrustedUsers.length).toBeGreaterThan(0);
    expect(
      untrustedUsers.filter(({ text }) => UNTRUSTED_CONTEXT.test(removeSafeUses(text))).map(({ where }) => where),
    ).toEqual([]);
  });
});

describe('the ChatOps guide', () => {
  const page = readRepositoryFile('docs/operate/commands.md');

  test('the ChatOps guide links a workflow that can be copied without changing `uses`', () => {
    const [, file = ''] = /\]\(\.\.\/\.\.\/([^)]+\.yml)\)/.exec(page) ?? [];
    const actionSteps = listWorkflowUses({ where: file, document: parse(readRepositoryFile(file)) }).filter(
      ({ uses }) => isCanaryRolloutAction(uses),
    );

    expect(actionSteps.length).toBeGreaterThan(0);
    expect(actionSteps.filter(({ uses }) => uses === './')).toEqual([]);
  });

  test('the ChatOps guide lists every comment command', () => {
    const listed = [...page.matchAll(/^\/canary ([a-z]+) {2,}/gm)].map((match) => match[1]);

    expect([...listed].sort()).toEqual([...COMMENT_COMMANDS].sort());
  });
});
