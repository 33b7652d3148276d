// Cases whose deploy step is not `helm` or `kubectl apply`: a GitOps commit, a moving tag and an operator. Another case
// has its route in the gateway's namespace. No Argo CD or operator runs, so each case makes their write itself.

import type { ActionInputs } from '../harness/action.ts';
import { waitForCrds } from '../stack/established.ts';
import {
  expectAllServedByVersion,
  expectNoFailedSamples,
  expectReleaseOutcome,
  expectReportMatches,
  formatSampleFailures,
} from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import { PLATFORM_NAMESPACE, renderManifestFile, runClusterKubectl } from './cluster.ts';
import type { PushedImages } from './images.ts';
import type { CaseNamespace, ObservedRelease } from './scene.ts';

const PROMOTED = 'promoted, completed';
const ROLLED_BACK = 'rolled-back, metric-failed';
const QUICK_INPUTS: ActionInputs = { weights: '50', interval: '40s', drain: '5s' };
const RESUME_INPUTS: ActionInputs = { command: 'resume', image: '', route: '', weights: '', interval: '', metrics: '' };
const OCI_MANIFEST = 'application/vnd.oci.image.manifest.v1+json';

const readJsonPath = (scene: CaseNamespace, object: string, path: string): Promise<string> =>
  scene.kubectl(['get', object, '-o', `jsonpath={${path}}`]);

const expectEqualText = ({ claim }: CaseNamespace, description: string, actual: string, expected: string): void =>
  claim(description, actual === expected, actual);

const applyObjects = (namespace: string, objects: readonly object[]): Promise<string> =>
  runClusterKubectl(['-n', namespace, 'apply', '-f', '-'], objects.map((object) => JSON.stringify(object)).join('\n'));

const waitForDeployments = (namespace: string): Promise<string> =>
  runClusterKubectl(['-n', namespace, 'rollout', 'status', 'deployment', '--timeout=5m']);

const deployApp = async (namespace: string, image: string): Promise<void> => {
  const probe = '{ httpGet: { path: /healthz, port: http } }';
  const values = {
    namespace,
    image,
    replicas: 2,
    workers: 1,
    cpu: '2',
    annotations: JSON.stringify({
      'prometheus.io/scrape': 'true',
      'prometheus.io/port': '8080',
      'prometheus.io/path': '/metrics',
    }),
    probe,
  };
  await runClusterKubectl(['-n', namespace, 'apply', '-f', '-'], renderManifestFile('app.yaml', values));
  await waitForDeployments(namespace);
};

/**
 * Asserts a rollback in which only the bad version failed requests, and after which the old version serves all traffic.
 */
const expectRolledBackCleanly = async (scene: CaseNamespace, release: ObservedRelease): Promise<void> => {
  expectReleaseOutcome(scene, release, ROLLED_BACK);
  const others = release.samples.filter(({ version }) => version !== 'fail100');
  const isClean = others.length > 0 && others.every(({ result }) => result === '200');
  scene.claim(`only the bad version fails during ${release.label}`, isClean, formatSampleFailures(others));
  await expectOnlyVersionRemains(scene, 'v1');
};

const expectOnlyVersionRemains = async (scene: CaseNamespace, version: string): Promise<void> => {
  const from = Date.now();
  expectAllServedByVersion(scene, `${version} serves every request`, await scene.samples(from, from + 2_000), version);
  const names = await scene.kubectl(['get', 'deployments,services,configmaps,leases', '-o', 'name']);
  expectEqualText(
    scene,
    'the rollout leaves no objects behind',
    (names.match(/\S*canary(?!-history-)\S*/g) ?? []).join(),
    '',
  );
};

// --- A GitOps tool or an operator updates stable ---

const runExternalPromotionCase = async (scene: CaseNamespace, inputs: ActionInputs, owner: RegExp): Promise<void> => {
  const rejectedRelease = await scene.release('v2', { ...QUICK_INPUTS, ...inputs });
  expectReleaseOutcome(scene, rejectedRelease, 'rejected, owned-by-controller');
  expectReportMatches(scene, rejectedRelease, 'names the owner', owner);
  const generation = await readJsonPath(scene, 'deployment/checkout', '.metadata.generation');
  const start = (tag: string) => scene.start(tag, { ...QUICK_INPUTS, ...inputs, until: 'promotion' });
  await expectRolledBackCleanly(scene, await scene.finish('fail100', start('fail100')));
  const pausedRelease = await scene.finish('v2-canary', start('v2'));
  expectReleaseOutcome(scene, pausedRelease, 'paused, paused');
  expectEqualText(
    scene,
    "the action has not changed stable's spec",
    await readJsonPath(scene, 'deployment/checkout', '.metadata.generation'),
    generation,
  );
  // The second job starts before the GitOps sync, as it does after a commit.
  const resume = scene.start('v2', RESUME_INPUTS);
  await scene.kubectl(['set', 'image', 'deployment/checkout', `app=${scene.images.byTag('express', 'v2')}`]);
  const finished = await scene.finish('v2-resume', resume);
  expectReleaseOutcome(scene, finished, PROMOTED);
  const samples = await scene.samples(pausedRelease.run.startedAt, finished.run.endedAt);
  expectNoFailedSamples(scene, { ...finished, label: 'both jobs and the update of stable', samples });
  await expectOnlyVersionRemains(scene, 'v2');
};

const deployAsArgoCdApp = async (namespace: string, images: PushedImages): Promise<void> => {
  await deployApp(namespace, images.byTag('express', 'v1'));
  const id = `argocd.argoproj.io/tracking-id=checkout:apps/Deployment:${namespace}/checkout`;
  await runClusterKubectl(['-n', namespace, 'annotate', 'deployment/checkout', id]);
};

const APP_CRD_SPEC = { group: 'platform.example', names: { kind: 'App', plural: 'apps' }, scope: 'Namespaced' };

/** The Deployment's owner must exist, or the garbage collector deletes the Deployment. */
const deployOwnedByOperator = async (namespace: string, images: PushedImages): Promise<void> => {
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }];
  const metadata = { name: 'apps.platform.example' };
  await applyObjects(namespace, [
    {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata,
      spec: { ...APP_CRD_SPEC, versions },
    },
  ]);
  await waitForCrds(runClusterKubectl);
  const owner = { apiVersion: 'platform.example/v1', kind: 'App' };
  await applyObjects(namespace, [{ ...owner, metadata: { name: 'benefits' } }]);
  const uid = await runClusterKubectl([
    '-n',
    namespace,
    'get',
    `${metadata.name}/benefits`,
    '-o',
    'jsonpath={.metadata.uid}',
  ]);
  await deployApp(namespace, images.byTag('express', 'v1'));
  const patch = JSON.stringify({ metadata: { ownerReferences: [{ ...owner, name: 'benefits', uid }] } });
  await runClusterKubectl(['-n', namespace, 'patch', 'deployment/checkout', '--type=merge', '-p', patch]);
};

// --- A moving image tag ---

/** Points the `latest` tag to another build, as `docker push` would. Returns the build's digest. */
const pushAsLatest = async (images: PushedImages, tag: string): Promise<string> => {
  const url = (name: string): string =>
    `http://${images.byTag('express', name).replace(/\/express:/, '/v2/express/manifests/')}`;
  const body = await (await fetch(url(tag), { headers: { accept: OCI_MANIFEST } })).arrayBuffer();
  const response = await fetch(url('latest'), { method: 'PUT', body, headers: { 'content-type': OCI_MANIFEST } });
  if (!response.ok) throw new Error(`could not tag ${tag} as latest: ${response.status}`);
  return response.headers.get('docker-content-digest') ?? '';
};

const deployWithLatestTag = async (namespace: string, images: PushedImages): Promise<void> => {
  await pushAsLatest(images, 'v1');
  const image = images.byTag('express', 'latest');
  await deployApp(namespace, image);
  await runClusterKubectl([
    '-n',
    namespace,
    'create',
    'deployment',
    'tasks',
    `--image=${image}`,
    '--',
    'sh',
    '-c',
    'trap exit TERM; sleep 2147483647 & wait',
  ]);
  await waitForDeployments(namespace);
};

const runMovingTagCase = async (scene: CaseNamespace): Promise<void> => {
  const latest = scene.images.byTag('express', 'latest');
  const release = (label: string): Promise<ObservedRelease> =>
    scene.finish(label, scene.start('latest', { ...QUICK_INPUTS, ...FOLLOWER_INPUTS }));
  const oldDigest = await pushAsLatest(scene.images, 'v1');
  expectReleaseOutcome(scene, await release('not-moved'), 'unchanged, already-running');
  await pushAsLatest(scene.images, 'fail100');
  await expectRolledBackCleanly(scene, await release('fail100'));
  expectEqualText(
    scene,
    'stable is pinned to the old build',
    await readJsonPath(scene, 'deployment/checkout', '.spec..image'),
    `${latest}@${oldDigest}`,
  );
  await scene.kubectl(['rollout', 'restart', 'deployment/checkout']);
  await waitForDeployments(scene.namespace);
  await expectOnlyVersionRemains(scene, 'v1');
  const digest = await pushAsLatest(scene.images, 'v2');
  const good = await release('v2');
  expectReleaseOutcome(scene, good, PROMOTED);
  expectNoFailedSamples(scene, good);
  await expectOnlyVersionRemains(scene, 'v2');
  for (const name of ['checkout', 'tasks'])
    expectEqualText(
      scene,
      `${name} runs the new digest`,
      await readJsonPath(scene, `deployment/${name}`, '.spec..image'),
      `${latest}@${digest}`,
    );
  expectReleaseOutcome(scene, await release('same-again'), 'unchanged, already-running');
};

const FOLLOWER_INPUTS: ActionInputs = { followers: 'deployment/tasks' };

// --- An HTTPRoute in the gateway's namespace ---

const GATEWAY_API = 'gateway.networking.k8s.io';

const deployWithRouteAtGateway = async (namespace: string, images: PushedImages): Promise<void> => {
  await deployApp(namespace, images.byTag('express', 'v1'));
  await runClusterKubectl(['-n', namespace, 'delete', 'httproute/checkout']);
  const grant = {
    from: [{ group: GATEWAY_API, kind: 'HTTPRoute', namespace: PLATFORM_NAMESPACE }],
    to: ['checkout', 'checkout-canary'].map((name) => ({ group: '', kind: 'Service', name })),
  };
  await applyObjects(namespace, [
    { apiVersion: `${GATEWAY_API}/v1beta1`, kind: 'ReferenceGrant', metadata: { name: 'gateway' }, spec: grant },
  ]);
  const rules = [{ backendRefs: [{ name: 'checkout', namespace, port: 80 }] }];
  const spec = { parentRefs: [{ name: 'web' }], hostnames: [`${namespace}.test`], rules };
  await applyObjects(PLATFORM_NAMESPACE, [
    { apiVersion: `${GATEWAY_API}/v1`, kind: 'HTTPRoute', metadata: { name: 'shop' }, spec },
  ]);
  const create = (...args: readonly string[]): Promise<string> =>
    runClusterKubectl(['-n', PLATFORM_NAMESPACE, 'create', ...args]);
  await create('role', 'routes', '--verb=get,patch', `--resource=httproutes.${GATEWAY_API}`);
  await create('rolebinding', 'routes', '--role=routes', `--serviceaccount=${namespace}:canary-rollout`);
};

const runRouteAtGatewayCase = async (scene: CaseNamespace): Promise<void> => {
  const inputs = { ...QUICK_INPUTS, route: `httproute/${PLATFORM_NAMESPACE}/shop` };
  await expectRolledBackCleanly(scene, await scene.release('fail100', { ...inputs, metrics: '- preset: traefik' }));
  const good = await scene.release('v2', inputs);
  expectReleaseOutcome(scene, good, PROMOTED);
  expectNoFailedSamples(scene, good);
  await expectOnlyVersionRemains(scene, 'v2');
  const backends = await runClusterKubectl([
    '-n',
    PLATFORM_NAMESPACE,
    'get',
    'httproute/shop',
    '-o',
    'jsonpath={..backendRefs[*].name}',
  ]);
  expectEqualText(scene, 'the route is restored', backends, 'checkout');
};

export const HANDOVER_CASES: readonly RealNodeCase[] = [
  {
    name: 'gitops',
    title: 'GitOps: a commit updates stable, with `route: replicas`',
    app: 'express',
    deploy: deployAsArgoCdApp,
    play: (scene) => runExternalPromotionCase(scene, { route: 'replicas', drain: '' }, /Argo CD Application checkout/),
  },
  {
    name: 'moving-tag',
    title: 'a moving tag: a new build under `latest`, with a worker',
    app: 'express',
    deploy: deployWithLatestTag,
    play: runMovingTagCase,
  },
  {
    name: 'operator',
    title: 'an operator owns the Deployment',
    app: 'express',
    deploy: deployOwnedByOperator,
    play: (scene) => runExternalPromotionCase(scene, {}, /App benefits/),
  },
  {
    // This case also covers the pre-flight check 'other-namespace', with a ReferenceGrant that satisfies it.
    name: 'gateway-route',
    title: "the HTTPRoute is in the gateway's namespace",
    app: 'express',
    deploy: deployWithRouteAtGateway,
    play: runRouteAtGatewayCase,
  },
];
