// Deploy steps that are not `helm` or `kubectl apply`: a GitOps commit, a moving tag and an operator. Also a route in the
// gateway's namespace. No Argo CD or operator runs: the case makes the write that they would make.
import type { Inputs } from '../harness/action.ts';
import { assertAllOn, assertNoFailures, assertOutcome, assertReports, failuresText } from './assertions.ts';
import type { Case } from './cases.ts';
import { kubectl, manifest, PLATFORM } from './cluster.ts';
import type { Images } from './images.ts';
import type { Release, Scene } from './scene.ts';

const PROMOTED = 'promoted, completed';
const BAD = 'rolled-back, metric-failed';
const QUICK: Inputs = { weights: '50', interval: '40s', drain: '5s' };
const RESUME: Inputs = { command: 'resume', image: '', route: '', weights: '', interval: '', metrics: '' };
const OCI_MANIFEST = 'application/vnd.oci.image.manifest.v1+json';

const field = (scene: Scene, object: string, path: string): Promise<string> =>
  scene.kubectl(['get', object, '-o', `jsonpath={${path}}`]);

const assertIs = ({ claim }: Scene, what: string, found: string, expected: string): void =>
  claim(what, found === expected, found);

const apply = (namespace: string, objects: readonly object[]): Promise<string> =>
  kubectl(['-n', namespace, 'apply', '-f', '-'], objects.map((one) => JSON.stringify(one)).join('\n'));

const rolledOut = (namespace: string): Promise<string> =>
  kubectl(['-n', namespace, 'rollout', 'status', 'deployment', '--timeout=5m']);

const deployApp = async (namespace: string, image: string): Promise<void> => {
  const probe = '{ httpGet: { path: /healthz, port: http } }';
  const values = { namespace, image, replicas: 2, workers: 1, cpu: '2', metricsPath: '/metrics', probe };
  await kubectl(['-n', namespace, 'apply', '-f', '-'], manifest('app.yaml', values));
  await rolledOut(namespace);
};

/** The bad version's own errors are the only failures, and the old version serves everything afterwards. */
const assertContained = async (scene: Scene, release: Release): Promise<void> => {
  assertOutcome(scene, release, BAD);
  const others = release.samples.filter(({ version }) => version !== 'fail100');
  const isClean = others.length > 0 && others.every(({ result }) => result === '200');
  scene.claim(`only the bad version fails during ${release.label}`, isClean, failuresText(others));
  await assertServes(scene, 'v1');
};

const assertServes = async (scene: Scene, version: string): Promise<void> => {
  const from = Date.now();
  assertAllOn(scene, `${version} serves everything`, await scene.samples(from, from + 2_000), version);
  const names = await scene.kubectl(['get', 'deployments,services,configmaps,leases', '-o', 'name']);
  assertIs(scene, 'nothing of the rollout is left', (names.match(/\S*canary\S*/g) ?? []).join(), '');
};

// --- 6 and 8: somebody else updates stable ----------------------------------------

const playHandOver = async (scene: Scene, inputs: Inputs, owner: RegExp): Promise<void> => {
  const refused = await scene.release('v2', { ...QUICK, ...inputs });
  assertOutcome(scene, refused, 'rejected, owned-by-controller');
  assertReports(scene, refused, 'names the owner', owner);
  const generation = await field(scene, 'deployment/checkout', '.metadata.generation');
  const start = (tag: string) => scene.start(tag, { ...QUICK, ...inputs, until: 'promotion' });
  await assertContained(scene, await scene.finish('fail100', start('fail100')));
  const passed = await scene.finish('v2-canary', start('v2'));
  assertOutcome(scene, passed, 'paused, paused');
  assertIs(
    scene,
    "the action has not written stable's spec",
    await field(scene, 'deployment/checkout', '.metadata.generation'),
    generation,
  );
  // The second job starts before the sync, as it does after a commit.
  const resume = scene.start('v2', RESUME);
  await scene.kubectl(['set', 'image', 'deployment/checkout', `app=${scene.images.byTag('express', 'v2')}`]);
  const finished = await scene.finish('v2-resume', resume);
  assertOutcome(scene, finished, PROMOTED);
  const samples = await scene.samples(passed.run.startedAt, finished.run.endedAt);
  assertNoFailures(scene, { ...finished, label: 'both jobs and the update of stable', samples });
  await assertServes(scene, 'v2');
};

const gitOps = async (namespace: string, images: Images): Promise<void> => {
  await deployApp(namespace, images.byTag('express', 'v1'));
  const id = `argocd.argoproj.io/tracking-id=checkout:apps/Deployment:${namespace}/checkout`;
  await kubectl(['-n', namespace, 'annotate', 'deployment/checkout', id]);
};

const APP = { group: 'platform.example', names: { kind: 'App', plural: 'apps' }, scope: 'Namespaced' };

/** The owner has to exist, or the garbage collector deletes the Deployment. */
const operator = async (namespace: string, images: Images): Promise<void> => {
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }];
  const metadata = { name: 'apps.platform.example' };
  await apply(namespace, [
    { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', metadata, spec: { ...APP, versions } },
  ]);
  await kubectl(['wait', '--for=condition=Established', `crd/${metadata.name}`]);
  const owner = { apiVersion: 'platform.example/v1', kind: 'App' };
  await apply(namespace, [{ ...owner, metadata: { name: 'benefits' } }]);
  const uid = await kubectl(['-n', namespace, 'get', `${metadata.name}/benefits`, '-o', 'jsonpath={.metadata.uid}']);
  await deployApp(namespace, images.byTag('express', 'v1'));
  const patch = JSON.stringify({ metadata: { ownerReferences: [{ ...owner, name: 'benefits', uid }] } });
  await kubectl(['-n', namespace, 'patch', 'deployment/checkout', '--type=merge', '-p', patch]);
};

// --- 7: a moving tag --------------------------------------------------------------

/** As `docker push` of another build under `latest`. Returns the build's digest. */
const pushAsLatest = async (images: Images, tag: string): Promise<string> => {
  const url = (name: string): string =>
    `http://${images.byTag('express', name).replace(/\/express:/, '/v2/express/manifests/')}`;
  const body = await (await fetch(url(tag), { headers: { accept: OCI_MANIFEST } })).arrayBuffer();
  const answer = await fetch(url('latest'), { method: 'PUT', body, headers: { 'content-type': OCI_MANIFEST } });
  if (!answer.ok) throw new Error(`could not tag ${tag} as latest: ${answer.status}`);
  return answer.headers.get('docker-content-digest') ?? '';
};

const movingTag = async (namespace: string, images: Images): Promise<void> => {
  await pushAsLatest(images, 'v1');
  const image = images.byTag('express', 'latest');
  await deployApp(namespace, image);
  await kubectl([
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
  await rolledOut(namespace);
};

const playMovingTag = async (scene: Scene): Promise<void> => {
  const latest = scene.images.byTag('express', 'latest');
  const release = (label: string): Promise<Release> =>
    scene.finish(label, scene.start('latest', { ...QUICK, ...FOLLOWERS }));
  const old = await pushAsLatest(scene.images, 'v1');
  assertOutcome(scene, await release('not-moved'), 'unchanged, already-running');
  await pushAsLatest(scene.images, 'fail100');
  await assertContained(scene, await release('fail100'));
  assertIs(
    scene,
    'stable is pinned to the old build',
    await field(scene, 'deployment/checkout', '.spec..image'),
    `${latest}@${old}`,
  );
  await scene.kubectl(['rollout', 'restart', 'deployment/checkout']);
  await rolledOut(scene.namespace);
  await assertServes(scene, 'v1');
  const digest = await pushAsLatest(scene.images, 'v2');
  const good = await release('v2');
  assertOutcome(scene, good, PROMOTED);
  assertNoFailures(scene, good);
  await assertServes(scene, 'v2');
  for (const name of ['checkout', 'tasks'])
    assertIs(
      scene,
      `${name} runs the new digest`,
      await field(scene, `deployment/${name}`, '.spec..image'),
      `${latest}@${digest}`,
    );
  assertOutcome(scene, await release('same-again'), 'unchanged, already-running');
};

const FOLLOWERS: Inputs = { followers: 'deployment/tasks' };

// --- a route in the gateway's namespace ---------------------------------------------

const GATEWAY_API = 'gateway.networking.k8s.io';

const routeAtGateway = async (namespace: string, images: Images): Promise<void> => {
  await deployApp(namespace, images.byTag('express', 'v1'));
  await kubectl(['-n', namespace, 'delete', 'httproute/checkout']);
  const grant = {
    from: [{ group: GATEWAY_API, kind: 'HTTPRoute', namespace: PLATFORM }],
    to: ['checkout', 'checkout-canary'].map((name) => ({ group: '', kind: 'Service', name })),
  };
  await apply(namespace, [
    { apiVersion: `${GATEWAY_API}/v1beta1`, kind: 'ReferenceGrant', metadata: { name: 'gateway' }, spec: grant },
  ]);
  const rules = [{ backendRefs: [{ name: 'checkout', namespace, port: 80 }] }];
  const spec = { parentRefs: [{ name: 'web' }], hostnames: [`${namespace}.test`], rules };
  await apply(PLATFORM, [{ apiVersion: `${GATEWAY_API}/v1`, kind: 'HTTPRoute', metadata: { name: 'shop' }, spec }]);
  const create = (...words: readonly string[]): Promise<string> => kubectl(['-n', PLATFORM, 'create', ...words]);
  await create('role', 'routes', '--verb=get,patch', `--resource=httproutes.${GATEWAY_API}`);
  await create('rolebinding', 'routes', '--role=routes', `--serviceaccount=${namespace}:canary-rollout`);
};

const playRouteAtGateway = async (scene: Scene): Promise<void> => {
  const inputs = { ...QUICK, route: `httproute/${PLATFORM}/shop` };
  await assertContained(scene, await scene.release('fail100', { ...inputs, metrics: '- preset: traefik' }));
  const good = await scene.release('v2', inputs);
  assertOutcome(scene, good, PROMOTED);
  assertNoFailures(scene, good);
  await assertServes(scene, 'v2');
  const backends = await kubectl(['-n', PLATFORM, 'get', 'httproute/shop', '-o', 'jsonpath={..backendRefs[*].name}']);
  assertIs(scene, 'the route is restored', backends, 'checkout');
};

export const HANDOVER_CASES: readonly Case[] = [
  {
    name: 'gitops',
    title: 'shape 6: a commit updates stable, and the proxy has no weights to set',
    app: 'express',
    deploy: gitOps,
    play: (scene) => playHandOver(scene, { route: 'replicas', drain: '' }, /Argo CD Application checkout/),
  },
  {
    name: 'moving-tag',
    title: 'shape 7: a new build under `latest`, with a worker',
    app: 'express',
    deploy: movingTag,
    play: playMovingTag,
  },
  {
    name: 'operator',
    title: "shape 8: a platform's operator owns the Deployment",
    app: 'express',
    deploy: operator,
    play: (scene) => playHandOver(scene, {}, /App benefits/),
  },
  {
    // Also the case of the pre-flight check 'other-namespace', with a ReferenceGrant that passes it.
    name: 'gateway-route',
    title: "the HTTPRoute is in the gateway's namespace",
    app: 'express',
    deploy: routeAtGateway,
    play: playRouteAtGateway,
  },
];
