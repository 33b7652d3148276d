import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import type { ConnectedCluster } from '../../../../src/adapters/cluster/cluster.ts';
import { readRunContext } from '../../../../src/adapters/github/context.ts';
import { RELEASE_RECORD_ANNOTATION } from '../../../../src/base/kube/last-release.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { ok } from '../../../../src/base/util/units.ts';
import { formatWorkflowExpression } from '../../../../src/config/inputs/input-definition.ts';
import { createSecretMasker } from '../../../../src/config/secrets/masker.ts';
import type { Invocation } from '../../../../src/front-ends/bootstrap/invocation.ts';
import { formatSedImageScript } from '../../../../src/front-ends/cli/init/image-step.ts';
import { withRepositoryDefaults } from '../../../../src/front-ends/cli/repository-defaults.ts';

type Texts = Readonly<Record<string, string>>;

const SHA = formatWorkflowExpression('github.sha');
const WORKFLOW = '.github/workflows/release-web.yml';
const HELM = `upgrade web ./chart --set image.tag=${SHA}`;

const buildWorkflow = (inputs: Texts, { run = 'docker build .', uses = 'my-org/canary-rollout@v1' } = {}): string =>
  stringify({
    name: 'release web',
    concurrency: { group: 'release-web' },
    jobs: { release: { steps: [{ run }, { uses, with: { namespace: 'shop', ...inputs } }] } },
  });

interface Situation {
  readonly files?: Texts;
  readonly flags?: Texts;
  readonly tag?: string;
  readonly environment?: Texts;
  /** The API server's answer for the Deployment in the context's namespace. */
  readonly inContext?: string;
  readonly annotations?: Texts;
  readonly contextNamespace?: string;
  /** Receives the command's warnings. */
  readonly warnings?: string[];
}

/** Returns the command's inputs, or `{ error }`. */
const resolveInputs = async (command: string, situation: Situation = {}): Promise<Texts> => {
  const {
    files,
    flags,
    tag,
    environment = {},
    inContext = 'missing',
    annotations,
    contextNamespace = 'default',
  } = situation;
  const workspace = mkdtempSync(join(tmpdir(), 'repository-defaults-'));
  onTestFinished(() => rmSync(workspace, { recursive: true }));
  const allFiles = { '.github/canary.yml': 'deployment: web', [WORKFLOW]: buildWorkflow({ helm: HELM }), ...files };
  for (const [path, text] of Object.entries(allFiles)) {
    mkdirSync(dirname(join(workspace, path)), { recursive: true });
    writeFileSync(join(workspace, path), text);
  }
  const read = async ({ namespace }: ObjectRef) => ({
    kind: namespace === contextNamespace ? inContext : 'ok',
    value: { metadata: { annotations } },
  });
  const ignore = (): void => undefined;
  const run: Invocation = {
    env: environment,
    context: { ...readRunContext({}), workspace },
    inputs: { values: { ...flags, command }, unknown: [] },
    log: { entry: ignore, warning: (text) => situation.warnings?.push(text), headline: ignore },
    cancelSignal: new AbortController().signal,
    secrets: createSecretMasker(),
    maskSecrets: ignore,
    connectToCluster: () =>
      ok({ defaultNamespace: contextNamespace, context: 'prod', read } as unknown as ConnectedCluster),
  };
  const result = await withRepositoryDefaults({ run, workspace, options: { tag } });
  if (!result.ok) return { error: result.problem };
  const { command: _command, ...values } = result.value.inputs.values;
  return values;
};

describe('the namespace from the workflow', () => {
  test.each(['status', 'abort', 'history'])('`%s` takes the namespace, and not `helm`', async (command) => {
    expect(await resolveInputs(command)).toEqual({ namespace: 'shop' });
  });

  test("`init`'s workflow is recognised under another action name, beside a broken workflow", async () => {
    const files = { [WORKFLOW]: buildWorkflow({}, { uses: './tools/ship' }), '.github/workflows/a.yml': '{{' };

    expect(await resolveInputs('status', { files })).toEqual({ namespace: 'shop' });
  });

  test.each<[string, Situation]>([
    ['in CI', { environment: { CI: 'true' } }],
    ['with -n', { flags: { namespace: 'other' } }],
    ['with --helm', { flags: { helm: 'upgrade web ./chart' } }],
    ['for another Deployment', { flags: { deployment: 'cart' } }],
    ["if the context's namespace has the Deployment", { inContext: 'ok' }],
    ["if the context's namespace cannot be checked", { inContext: 'unreachable' }],
    ['if two workflows disagree', { files: { '.github/workflows/qa.yml': buildWorkflow({ namespace: 'qa' }) } }],
    [
      'from an expression',
      { files: { [WORKFLOW]: buildWorkflow({ namespace: formatWorkflowExpression('vars.NS') }) } },
    ],
  ])('nothing is taken %s', async (_, situation) => {
    expect(await resolveInputs('abort', situation)).toEqual(situation.flags ?? {});
  });

  test("a Deployment's name selects its own workflow and config file", async () => {
    const inputs = { namespace: 'carts', config: 'cart.yml' };
    const files = { '.github/workflows/cart.yml': buildWorkflow(inputs), 'cart.yml': 'deployment: cart' };

    expect(await resolveInputs('abort', { files, flags: { deployment: 'cart' } })).toMatchObject(inputs);
    expect(await resolveInputs('abort', { files })).toEqual({ namespace: 'shop' });
    const flags = { deployment: 'cart', namespace: 'carts' };
    expect(await resolveInputs('rollback', { files, flags })).toMatchObject(inputs);
  });

  test.each([
    [{}, []],
    [{ deployment: 'wep' }, ['web in shop']],
    [{ deployment: 'cart' }, []],
  ])('with two apps, `status` with %j warns about %j', async (flags, targets) => {
    const workflow = buildWorkflow({ namespace: 'carts', config: 'cart.yml' });
    const files = { '.github/workflows/cart.yml': workflow, 'cart.yml': 'deployment: cart' };
    const warnings: string[] = [];

    await resolveInputs('status', { files, flags, warnings });

    expect(warnings).toEqual(targets.map((target) => expect.stringContaining(target)));
  });

  test("with two environments, -n selects that workflow's config, and --config its namespace", async () => {
    const inputs = { namespace: 'prod', config: 'prod.yml' };
    const files = {
      '.github/workflows/prod.yml': buildWorkflow({ ...inputs, helm: HELM }),
      'prod.yml': 'deployment: web',
    };

    expect(await resolveInputs('rollback', { files, flags: { namespace: 'prod' } })).toEqual(inputs);
    expect(await resolveInputs('rollback', { files, flags: { namespace: 'shop' } })).toEqual({ namespace: 'shop' });
    expect(await resolveInputs('plan', { files, flags: { config: 'prod.yml' }, tag: '2' })).toMatchObject(inputs);
  });

  test('`run` without --tag warns if a step would replace the tag in the files', async () => {
    const run = formatSedImageScript({ name: 'web', repository: 'web' }, ['app.yaml']);
    const files = { [WORKFLOW]: buildWorkflow({}, { run }), '.github/canary.yml': 'deployment: web\napply: app.yaml' };
    const warnings: string[] = [];

    expect(await resolveInputs('run', { files, warnings })).toEqual({ namespace: 'shop' });
    expect(warnings).toEqual([expect.stringContaining('--tag')]);
  });

  test('a release or a rollback stays in the namespace that the context names, and `abort` does not', async () => {
    const staging = { contextNamespace: 'staging' };

    expect(await resolveInputs('run', { ...staging, flags: { image: 'web:2' } })).toEqual({ image: 'web:2' });
    expect(await resolveInputs('rollback', staging)).toEqual({});
    expect(await resolveInputs('abort', staging)).toEqual({ namespace: 'shop' });
  });
});

describe('the release from the workflow', () => {
  test("--tag takes the step's settings, but neither its cluster nor those that a flag sets", async () => {
    const step = { helm: HELM, weights: '10', interval: '9m', kubeconfig: 'other.yaml', context: 'other' };
    const files = { [WORKFLOW]: buildWorkflow(step) };

    expect(await resolveInputs('run', { files, tag: '1.10', flags: { interval: '1m' } })).toEqual({
      namespace: 'shop',
      helm: 'upgrade web ./chart --set image.tag=1.10',
      weights: '10',
      interval: '1m',
    });
  });

  test.each<[string, Situation]>([
    ['$CI', { environment: { CI: 'true' } }],
    ['--image', { flags: { image: 'web:2' } }],
    ['repository', { tag: 'acme/web:2' }],
    ['namespace', { flags: { namespace: 'other' } }],
    ['post-renderer', { files: { [WORKFLOW]: buildWorkflow({ helm: `${HELM} --post-renderer ./edit` }) } }],
    ['--load', { files: { [WORKFLOW]: buildWorkflow({ helm: HELM, load: formatWorkflowExpression('vars.A') }) } }],
    ['image tag', { files: { [WORKFLOW]: buildWorkflow({ helm: 'upgrade web ./chart' }) } }],
  ])('--tag is rejected with an error about %s', async (word, situation) => {
    expect(await resolveInputs('run', { tag: '2', ...situation })).toEqual({ error: expect.stringContaining(word) });
  });

  test('`run` asks for --tag, --image stays an image release, and `rbac` covers the chart', async () => {
    expect(await resolveInputs('run')).toEqual({ error: expect.stringContaining('--tag') });
    expect(await resolveInputs('run', { flags: { image: 'web:2' } })).toEqual({ image: 'web:2', namespace: 'shop' });
    expect(await resolveInputs('rbac')).toHaveProperty('helm');
  });

  test('`rollback` uses Helm only if Helm made the last release', async () => {
    const record = { via: 'helm', digest: '0123456789abcdef', changes: [], migrations: [] };
    const annotations = { [RELEASE_RECORD_ANNOTATION]: JSON.stringify(record) };

    expect(await resolveInputs('rollback', { annotations })).toHaveProperty('helm');
    expect(await resolveInputs('rollback')).toEqual({ namespace: 'shop' });
  });

  test.each<[string[], Situation]>([
    [[], {}],
    [['staging'], { contextNamespace: 'staging' }],
    [['context qa'], { files: { [WORKFLOW]: buildWorkflow({ helm: HELM, context: 'qa' }) } }],
    [['earlier steps'], { files: { [WORKFLOW]: buildWorkflow({ helm: HELM }, { run: 'docker build . && ./edit' }) } }],
  ])('--tag warns about %j', async (words, situation) => {
    const warnings: string[] = [];

    await resolveInputs('run', { ...situation, tag: '2', warnings });

    expect(warnings).toEqual(words.map((word) => expect.stringContaining(word)));
  });

  test('`promote` rejects a --tag that it could not honour', async () => {
    const files = { [WORKFLOW]: buildWorkflow({ image: `web:${SHA}` }) };

    expect(await resolveInputs('promote', { files, tag: '2' })).toHaveProperty('error');
  });

  test("--tag edits only the files that the workflow's step edits", async () => {
    const resolveWithSedOn = (path: string) => {
      const run = formatSedImageScript({ name: 'web', repository: 'web' }, [path]);
      const manifests = { 'k8s/a.yaml': 'image: web:1', 'k8s/pinned.yaml': 'image: web:0.9' };
      return resolveInputs('plan', {
        files: { [WORKFLOW]: buildWorkflow({ apply: 'k8s' }, { run }), ...manifests },
        tag: '2',
      });
    };

    const { apply = '' } = await resolveWithSedOn('./k8s/a.yaml');

    expect(apply.split('\n').map((path) => readFileSync(path, 'utf8'))).toEqual(['image: web:2', 'image: web:0.9']);
    expect(await resolveWithSedOn('elsewhere.yaml')).toHaveProperty('error');
  });

  test("--tag sets only the step's image, in a copy of the manifests", async () => {
    const run = formatSedImageScript({ name: '1.example/web', repository: '1.example/web' }, ['app.yaml']);
    const text = 'image: "1.example/web:1"\nimage: 1.example/web\nimage: 1.example/web-cache:1\n';
    const files = { [WORKFLOW]: buildWorkflow({ apply: 'app.yaml' }, { run }), 'app.yaml': text };

    const { apply = '' } = await resolveInputs('plan', { files, tag: '2' });

    expect(readFileSync(apply, 'utf8')).toBe(
      'image: "1.example/web:2"\nimage: 1.example/web:2\nimage: 1.example/web-cache:1\n',
    );
  });
});
