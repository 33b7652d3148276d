// Deploys an app with kubectl's server-side apply, Helm 3 and Helm 4, and checks that each tool still works after
// releases by the action.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual, promisify } from 'node:util';
import { type ActionInputs, formatLogTail, startAction } from '../harness/action.ts';
import { getArrayAtPath, getStringAtPath, getValueAtPath } from '../harness/json.ts';
import { buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { createAccountKubeconfig, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { BIN } from '../stack/settings.ts';

const DEPLOY_TOOLS = ['kubectl', 'helm3', 'helm4'] as const;
type DeployTool = (typeof DEPLOY_TOOLS)[number];

const KINDS = 'deployment,service,httproute,hpa,configmap,role';
const NAME = 'checkout';

/** Version 2 changes config, and adds to the Role. Version 3 changes the route, and drops fields that rollouts write. */
const buildFiles = (namespace: string, version: 1 | 2 | 3): readonly object[] => {
  const metadata = { name: NAME, namespace };
  const labels = { app: NAME };
  const container = {
    name: 'app',
    image: buildImageRef(NAME, `${version}.0`),
    ports: [{ name: 'http', containerPort: 8080 }],
    readinessProbe: { httpGet: { path: '/', port: 8080 } },
    envFrom: [{ configMapRef: { name: NAME } }],
    ...(version === 1 && { env: [{ name: 'OLD', value: 'on' }] }),
  };
  const template = {
    metadata: { labels, annotations: { 'farm/stop-delay': '1s' } },
    spec: { containers: [container] },
  };
  const matches = [{ path: { value: version === 3 ? '/shop' : '/' } }];
  const rules = ['configmaps', 'pods'].map((resource) => ({ apiGroups: [''], resources: [resource], verbs: ['get'] }));
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: NAME };
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { VERSION: String(version) } },
    {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'Role',
      metadata,
      ...(version < 3 && { rules: rules.slice(0, version) }),
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas: 3, selector: { matchLabels: labels }, template },
    },
    buildHttpService(namespace, NAME),
    buildAppHttpRoute(namespace, NAME, [{ matches, backendRefs: [{ name: NAME, port: 80 }] }]),
    {
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata,
      spec: { scaleTargetRef, maxReplicas: 5, ...(version < 3 && { minReplicas: 2 }) },
    },
  ];
};

const runDeployToolCase = async (context: SuiteContext, tool: DeployTool, folder: string): Promise<void> => {
  const { stack, claims, github, full } = context;
  const namespace = `managers-${tool}`;
  const kubectl = (...args: readonly string[]): Promise<string> => stack.kubectl(['--namespace', namespace, ...args]);
  await kubectl('create', 'namespace', namespace);
  const kubeconfig = await createAccountKubeconfig(context, namespace, 'releaser');
  await kubectl(
    'create',
    'rolebinding',
    'releaser',
    '--clusterrole=cluster-admin',
    `--serviceaccount=${namespace}:releaser`,
  );

  const PATH = `${join(BIN, 'real-node', tool)}:${BIN}`;
  const file = join(folder, 'templates/app.yaml');
  fs.mkdirSync(join(folder, 'templates'));
  fs.writeFileSync(join(folder, 'Chart.yaml'), 'apiVersion: v2\nname: shop\nversion: 1.0.0\n');
  const writeFiles = (version: 1 | 2 | 3): void =>
    fs.writeFileSync(
      file,
      buildFiles(namespace, version)
        .map((object) => JSON.stringify(object, null, 1))
        .join('\n---\n'),
    );
  const deploy = async (label: string, version: 1 | 2 | 3): Promise<void> => {
    writeFiles(version);
    const deployment =
      tool === 'kubectl'
        ? kubectl('apply', '--server-side', '--field-manager=team', '-f', file)
        : promisify(execFile)('helm', ['upgrade', '--install', 'shop', folder, '--namespace', namespace], {
            env: { PATH, HOME: join(folder, '../home'), KUBECONFIG: stack.kubeconfig },
          });
    const error = await deployment.then(() => null, String);
    claims.claim(`${tool} ${label}`, error === null, error ?? 'no conflict');
  };
  const readOwners = async (): Promise<Record<string, unknown>> => {
    const list: unknown = JSON.parse(await kubectl('get', KINDS, NAME, '--show-managed-fields', '-o', 'json'));
    const owners = getArrayAtPath(list, 'items').flatMap((object) =>
      getArrayAtPath(object, 'metadata', 'managedFields')
        .filter((entry) => getValueAtPath(entry, 'subresource') !== 'status')
        .map((entry) => [
          [
            getStringAtPath(object, 'kind'),
            getStringAtPath(entry, 'manager'),
            getStringAtPath(entry, 'operation'),
          ].join(' '),
          getValueAtPath(entry, 'fieldsV1'),
        ]),
    );
    return Object.fromEntries(owners);
  };
  const run = async (inputs: ActionInputs, status: string): Promise<void> => {
    const release = inputs['command'] === undefined && { weights: '50', interval: '1s', drain: '0s' };
    const allInputs = { deployment: NAME, namespace, kubeconfig, ...release, ...inputs };
    const variables = { PATH, GITHUB_RUN_ID: String(Date.now()) };
    const files = { 'app.yaml': fs.readFileSync(file, 'utf8') };
    const result = await startAction(allInputs, github.url, null, variables, files).done;
    if (result.outputs['status'] !== status) throw new Error(`${tool}: expected ${status}: ${formatLogTail(result)}`);
  };

  await deploy('deploys the app', 1);
  await kubectl('rollout', 'status', `deployment/${NAME}`, '--timeout=3m');
  const before = await readOwners();
  const expectOwnersAsBefore = async (release: string): Promise<void> => {
    const after = await readOwners();
    const changed = Object.keys({ ...before, ...after }).filter((key) => !isDeepStrictEqual(before[key], after[key]));
    const details = changed.map((key) => ({ key, before: before[key], after: after[key] }));
    claims.claim(`${tool}: the field managers are as before after ${release}`, changed.length === 0, details);
  };
  const pauseAndAbort = async (release: string, inputs: ActionInputs, kinds: readonly string[]): Promise<void> => {
    await run({ ...inputs, until: '50' }, 'paused');
    const owners = await readOwners();
    const written = kinds.filter((kind) => `${kind} canary-rollout Update` in owners);
    claims.claim(`${tool}: ${release} takes fields of ${kinds.join(', ')}`, written.length === kinds.length, written);
    await run({ command: 'abort' }, 'aborted');
    await expectOwnersAsBefore(`the abort of ${release}`);
  };

  const image = buildImageRef(NAME, '2.0');
  const wholeRelease = tool === 'kubectl' ? { apply: 'app.yaml' } : { helm: `upgrade shop ${folder}` };
  await pauseAndAbort('a release by `image`', { image }, ['HTTPRoute', 'HorizontalPodAutoscaler']);
  await deploy('applies the unchanged files', 1);
  writeFiles(2);
  await pauseAndAbort('a whole release', wholeRelease, ['HTTPRoute', 'Role']);
  if (full) {
    // The quota leaves room for a full canary, and none for stable's rolling update.
    await run({ ...wholeRelease, until: '50', 'ready-timeout': '30s' }, 'paused');
    await kubectl('create', 'quota', 'pods', '--hard=pods=6');
    await run({ ...wholeRelease, command: 'promote' }, 'halted');
    await kubectl('delete', 'quota', 'pods');
    await run({ ...wholeRelease, command: 'abort' }, 'aborted');
    await expectOwnersAsBefore('a promotion that halted and was undone');
  }
  await run({ image }, 'promoted');
  await expectOwnersAsBefore('a promoted release by `image`');

  await deploy('applies changed files', 3);
  const fields = await kubectl('get', 'hpa,role', NAME, '-o', 'jsonpath={..minReplicas} {..rules[*].resources}');
  claims.claim(
    `${tool} removes the \`minReplicas\` and the rules that the files dropped`,
    fields.trim() === '1',
    fields,
  );
  await kubectl('delete', 'namespace', namespace, '--wait=false');
};

export const fieldManagersSuite: E2eSuite = {
  name: 'field-managers',
  title: "kubectl's server-side apply, Helm 3 and Helm 4 own the same fields after a release, and hit no conflict",
  runsAlone: false,
  releases: 2,
  needsHelm: true,
  run: async (context) => {
    const tools = DEPLOY_TOOLS.filter((tool) => context.only.length === 0 || context.only.includes(tool));
    await Promise.all(
      tools.map(async (tool) => {
        const folder = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-managers-'));
        fs.mkdirSync(join(folder, 'chart'));
        await runDeployToolCase(context, tool, join(folder, 'chart'))
          .catch((error) =>
            context.claims.claim(`${tool}: the case finishes without an exception`, false, String(error)),
          )
          .finally(() => fs.rmSync(folder, { recursive: true, force: true }));
      }),
    );
  },
};
