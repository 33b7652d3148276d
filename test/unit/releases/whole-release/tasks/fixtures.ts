import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { hashWithoutRestarts } from '../../../../../src/base/kube/pod-template.ts';
import type { ObjectRef } from '../../../../../src/base/kube/refs.ts';
import type { Plan } from '../../../../../src/base/model/plan.ts';
import type { PlannedWholeRelease } from '../../../../../src/base/model/whole-release.ts';
import { ok } from '../../../../../src/base/util/units.ts';
import { CREATED_BY_ANNOTATION } from '../../../../../src/releases/whole-release/objects/apply.ts';
import type { Task } from '../../../../../src/releases/whole-release/tasks/result.ts';
import type { TaskContext } from '../../../../../src/releases/whole-release/tasks/task.ts';
import { createFakeClock } from '../../../../fakes/clock.ts';
import { createFakeCluster } from '../../../../fakes/cluster.ts';
import { createEmptyApplication } from '../../../../fakes/whole-release.ts';

export const NOW = Date.parse('2026-03-01T10:00:00Z');
export const OURS = { [CREATED_BY_ANNOTATION]: 'this-rollout' };
export const THEIRS = { [CREATED_BY_ANNOTATION]: 'other-rollout' };
export const FORBIDDEN = { kind: 'forbidden', message: 'denied' } as const;
export const UNREACHABLE = { kind: 'unreachable', message: 'timeout' } as const;
export const HELM_PLAN = { via: 'helm', helm: { release: 'shop', revision: 2 } } as const;

const API_VERSIONS: Readonly<Record<string, string>> = {
  Deployment: 'apps/v1',
  DaemonSet: 'apps/v1',
  StatefulSet: 'apps/v1',
  ReplicaSet: 'apps/v1',
  ExternalSecret: 'external-secrets.io/v1',
  Job: 'batch/v1',
  CronJob: 'batch/v1',
  HorizontalPodAutoscaler: 'autoscaling/v2',
  Database: 'example.com/v1',
};

/** Parses `KIND/NAME`, or `KIND/NAME/NAMESPACE` for an object outside `shop`. */
export const toRef = (id: string): ObjectRef => {
  const [kind = '', name = '', namespace = 'shop'] = id.split('/');
  return { apiVersion: API_VERSIONS[kind] ?? 'v1', kind, plural: `${kind.toLowerCase()}s`, namespace, name };
};

export const build = (id: string, metadata: object = {}, fields: object = {}): KubeObject => {
  const { apiVersion, kind, name, namespace } = toRef(id);
  return { apiVersion, kind, metadata: { name, namespace, ...metadata }, ...fields };
};

export const buildTemplate = (...images: string[]) => ({
  metadata: { labels: { app: 'worker' } },
  spec: { containers: images.map((image, index) => ({ name: `c${index}`, image })) },
});

export const buildDeployment = (name: string, images: string[], annotations = {}): KubeObject =>
  build(`Deployment/${name}`, { annotations }, { spec: { template: buildTemplate(...images) } });

/** Plans a canary that takes a Deployment's two containers from version 1 to version 2. */
export const planMember = (deployment: string): Plan =>
  ({
    stableTemplateHash: hashWithoutRestarts(buildTemplate('app:1', 'proxy:1')),
    target: {
      deployment,
      template: buildTemplate('app:2', 'proxy:2'),
      images: [{ image: 'app:2' }, { image: 'proxy:2' }],
    },
  }) as unknown as Plan;

/** Gives the job manifests that match the plan. */
export const provideFiles = (objects: KubeObject[], jobs: KubeObject[] = []) => {
  const migrations = jobs.map((object) => ({ object, origin: 'hook' }));
  return { loadSource: async () => ok({ digest: 'new', objects, migrations }) };
};

export const setUp = (objects: KubeObject[], plan: Partial<PlannedWholeRelease> = {}, session: object = {}) => {
  const kinds = [...Object.keys(API_VERSIONS), 'Secret'].map((kind) => ({ ...toRef(kind), isNamespaced: true }));
  const cluster = { ...createFakeCluster({ objects }), listKinds: async () => ({ kind: 'ok' as const, value: kinds }) };
  const clock = createFakeClock(NOW);
  const context: TaskContext = {
    wholeRelease: { ...createEmptyApplication(cluster, clock), ...session },
    plan: { via: 'apply', digest: 'new', changes: [], configCopies: [], migrations: [], fieldOwners: {}, ...plan },
    stable: toRef('Deployment/web'),
    rolloutId: 'this-rollout',
    readyTimeoutMs: 100_000,
    rolloutPlan: null,
    run: {} as never,
    memberPlans: [],
    log: () => undefined,
  };
  const listVerbs = () => cluster.writes.filter(({ dryRun }) => !dryRun).map(({ request }) => request.verb);
  return { cluster, clock, context, listVerbs, get: (id: string) => cluster.get(toRef(id)) };
};

/** Returns the task's reason code if it fails, `noted` if it ends with a warning, and otherwise its result's kind. */
export const runTask = async (task: Task | undefined, elapsedMs = 0): Promise<string | undefined> => {
  const result = await task?.run(elapsedMs);
  if (result?.kind === 'failed') return result.reason.code;
  return result?.kind === 'done' && result.note !== undefined ? 'noted' : result?.kind;
};
