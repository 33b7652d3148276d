// Plans the release of a whole application. Nothing is written.
import { type Finding, finding, hasErrors } from '../../findings/finding.ts';
import { configNamesOf, isSameConfig } from '../../kube/objects/config-names.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  type ObjectRef,
  objectRef,
  type Permission,
  type ResourceKind,
  refKey,
} from '../../kube/objects/objects.ts';
import { mergePermissions } from '../../kube/objects/rbac.ts';
import { checkRbac } from '../../preflight/rbac.ts';
import { type Change, type Migration, MOST_CHANGES, type PlannedApplication } from '../../rollout/model/application.ts';
import { countOf, fieldsOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { createRequest } from '../objects/apply.ts';
import { recordOf, templateDigest } from '../objects/record.ts';
import { imagesOf, isJob, podSpecIn, rollsPods } from '../objects/workloads.ts';
import { isSameRelease, type Loaded, type SourceMigration } from '../source.ts';
import { checkConflicts, planHelmDeletions } from './chart.ts';
import {
  dryRunItems,
  type Item,
  type Locate,
  locator,
  permissionOn,
  placed,
  readItems,
  refusal,
  unknownKind,
} from './compare.ts';
import { checkNamespaces } from './namespaces.ts';
import { orderChanges } from './order.ts';
import { listPlanPermissions } from './permissions.ts';
import type { Planning, Wanted } from './planning.ts';
import { type Deletions, planPruning } from './prune.ts';
import { notUndone, wantedOf } from './wanted.ts';

export interface ApplicationPlan {
  readonly plan: PlannedApplication;
  /** Every object of the release, changed or not. */
  readonly items: readonly Item[];
  /** The Deployment that gets the canary, as it will be; null: `image` or its previous ReplicaSet is the new version. */
  readonly main: KubeObject | null;
  /** false: the cluster already has all of it. */
  readonly isDue: boolean;
  readonly warnings: readonly Finding[];
  readonly permissions: readonly Permission[];
}

const stableRef = ({ namespace, spec }: Planning): ObjectRef => objectRef(DEPLOYMENT, namespace, spec.deployment);

const missingDeployment = (
  planning: Planning,
  { via, undoes, rendered }: Wanted,
  refs: readonly ObjectRef[],
): readonly Finding[] => {
  const { name, namespace } = stableRef(planning);
  const deployments = refs.filter(({ kind }) => kind === 'Deployment');
  const hasOwn = via === 'helm' ? rendered !== undefined : via === 'apply' && undoes === undefined;
  if (!hasOwn || deployments.some((ref) => ref.name === name && ref.namespace === namespace)) return [];
  const found = deployments.map((ref) =>
    ref.namespace === namespace ? ref.name : `${ref.name} (namespace ${ref.namespace})`,
  );
  const message = `The release has no Deployment ${name} in the namespace ${namespace}. Its Deployments: ${found.slice(0, 20).join(', ') || 'none'}`;
  return [
    finding(
      'application-deployment-missing',
      'deployment',
      message,
      'Set `deployment` to the one that gets the canary',
    ),
  ];
};

const migrationOf = (
  { application, namespace, rolloutId }: Planning,
  { digest }: Wanted,
  ref: ObjectRef,
  source: SourceMigration,
  index: number,
): Migration => {
  const { object, origin, when, replaces, deleteOn } = source;
  const helm = application.helm(namespace);
  const ttl = isJob(ref) ? countOf(fieldsOf(object['spec'])['ttlSecondsAfterFinished']) : null;
  return {
    ...{ ref, index, when, deleteOn, replaces },
    // Helm runs a hook for each event of each upgrade. A named Job that this release has completed is not repeated.
    mark: origin === 'hook' ? `${rolloutId}-${when}` : digest,
    ...(ttl !== null && { ttl }),
    ...(origin === 'hook' && helm?.ok && { isHook: true, timeoutMs: helm.value.command.timeoutMs }),
  };
};

/** Under another name, because an earlier Job of its own name may still exist. */
const migrationItem = (ref: ObjectRef, { object }: SourceMigration): Item => {
  const sample = { ...ref, name: `${ref.name.slice(0, 40).replace(/[-.]+$/, '')}-dry-run` };
  return {
    ref,
    live: null,
    desired: object,
    next: object,
    request: isJob(ref) ? createRequest(sample, placed(object, sample)) : null,
  };
};

interface Compared {
  readonly items: readonly Item[];
  readonly deletions: Deletions;
  readonly migrations: readonly Migration[];
  readonly permissions: readonly Permission[];
}

const planDeletions = async (
  planning: Planning,
  wanted: Wanted,
  locate: Locate,
  released: readonly ObjectRef[],
): Promise<Loaded<Deletions>> =>
  wanted.via === 'apply' && wanted.undoes === undefined
    ? planPruning(planning, released)
    : ok(await planHelmDeletions(planning, wanted, locate));

const compare = async (planning: Planning, wanted: Wanted): Promise<Loaded<Compared>> => {
  const { application, namespace, signal, stable } = planning;
  const own = [...wanted.objects, ...wanted.migrations.map(({ object }) => object)];
  const locate = await locator(planning, [...own, ...(wanted.installed ?? [])]);
  if (!locate.ok) return locate;
  const unknown = own.filter((object) => locate.value(object) === null).map(unknownKind);
  const refs = own.flatMap((object) => locate.value(object) ?? []);
  const wrong = [
    ...unknown,
    ...missingDeployment(planning, wanted, refs),
    ...checkNamespaces(planning, wanted, locate.value),
  ];
  if (wrong.length > 0) return problem(wrong);
  const refOf = (object: KubeObject): ObjectRef => locate.value(object) ?? stableRef(planning);
  // Of an object that is listed twice the last one counts.
  const located = new Map(wanted.objects.map((object) => [refKey(refOf(object)), { ref: refOf(object), object }]));
  const read = await readItems(planning, wanted, [...located.values()]);
  const migrations = wanted.migrations.map((one, index) =>
    migrationOf(planning, wanted, refOf(one.object), one, index),
  );
  const deleted = await planDeletions(planning, wanted, locate.value, refs);
  const unread = read.problems
    .filter(({ answer }) => answer.kind === 'forbidden')
    .map(({ ref }) => permissionOn(ref, ['get', 'create', 'patch']));
  const needed = [
    ...listPlanPermissions(planning, wanted, {
      items: read.items,
      deleted: deleted.ok ? deleted.value.deleted : [],
      migrations,
      refs,
    }),
    ...unread,
  ];
  // A Role cannot grant cluster-scoped kinds: their own requests report what is missing.
  const permissions = mergePermissions(needed.filter((one) => one.namespace !== ''));
  const denied = await checkRbac(application.cluster, permissions, namespace, signal);
  const failed = read.problems.filter(
    ({ ref, answer }) => !hasErrors(denied) || ref.namespace === '' || answer.kind !== 'forbidden',
  );
  const errors = [
    ...denied,
    ...failed.map(({ ref, answer }) => refusal(planning, ref, answer)),
    ...(deleted.ok ? [] : deleted.problem),
  ];
  if (hasErrors(errors) || !deleted.ok) return problem(errors);
  const mayBeMissing =
    stable === null ||
    read.items.some(({ ref, live }) => live === null && ['Namespace', 'CustomResourceDefinition'].includes(ref.kind));
  const jobs = wanted.migrations.map((one) => migrationItem(refOf(one.object), one));
  const isLenient = wanted.via === 'helm' && wanted.rendered?.isServerSide !== true;
  const sent = await dryRunItems(planning, [...read.items, ...jobs], { isLenient, mayBeMissing });
  if (sent.findings.length > 0) return problem(sent.findings);
  const conflicts = await checkConflicts(planning, wanted, read.items);
  if (conflicts.length > 0) return problem(conflicts);
  return ok({ items: sent.items.slice(0, read.items.length), deletions: deleted.value, migrations, permissions });
};

const hookWarnings = ({ stable }: Planning, migrations: readonly Migration[]): readonly Finding[] =>
  migrations
    .filter(
      ({ ref, when, replaces }) =>
        when === 'before' && replaces && configNamesOf(podSpecIn(stable)).some((one) => isSameConfig(one, ref)),
    )
    .map(({ ref }) =>
      finding(
        'helm-hook-changes-config',
        'helm',
        `${ref.kind} ${ref.name} is a pre-upgrade hook and stable reads it. It is replaced before the canary starts, and a rollback does not restore it`,
        'Give the hook an object of its own',
      ),
    );

/** Whether stable's pods get a new version. `image` is taken to be one until pre-flight has compared it. */
const isNewVersion = (planning: Planning, wanted: Wanted, main: Item | undefined): boolean => {
  if (wanted.undoes === undefined)
    return main === undefined ? wanted.via === 'followers' : templateDigest(main.live) !== templateDigest(main.next);
  const isStable = ({ ref }: Pick<Change, 'ref'>): boolean => refKey(ref) === refKey(stableRef(planning));
  return recordOf(planning.stable)?.changes.some((one) => isStable(one) && one.when === 'canary') === true;
};

const assemble = (
  planning: Planning,
  wanted: Wanted,
  compared: Compared,
  routeKinds: readonly ResourceKind[],
): ApplicationPlan => {
  const { stable, namespace, rolloutId, spec } = planning;
  const { via, digest, undoes, helm } = wanted;
  const record = recordOf(stable);
  // The last release did not see its workloads ready. They are awaited again, even if this one changes nothing.
  const isRetry = record !== null && record.isComplete !== true && spec.command !== 'rollback';
  const ref = stableRef(planning);
  const main = compared.items.find((item) => refKey(item.ref) === refKey(ref));
  const others = compared.items.filter((item) => item !== main);
  const readers = via === 'helm' ? [] : wanted.migrations.map(({ object }) => object);
  const ordered = orderChanges({
    items: others,
    main: main?.next ?? stable,
    stable,
    isLeftOver: wanted.isLeftOver ?? (() => false),
    namespace,
    migrations: readers,
    routeKinds,
    rolloutId,
  });
  const awaited = others
    .filter((item) => isRetry && item.request === null && rollsPods(item.ref))
    .filter((item) => !ordered.changes.some((change) => change.ref === item.ref && change.when === 'before'))
    .map((item): Change => ({ ref: item.ref, action: 'update', when: 'after' }));
  const withImages = (change: Change): Change =>
    via === 'followers'
      ? { ...change, images: imagesOf(others.find((item) => item.ref === change.ref)?.next ?? null) }
      : change;
  const isFirst = via !== 'followers' && (stable === null || (record?.isFirst === true && record.isComplete !== true));
  const [isNew, hasNewConfig] = [
    isNewVersion(planning, wanted, main),
    ordered.changes.some(({ when }) => when === 'canary'),
  ];
  const own: Change = {
    ref,
    action: stable === null ? 'create' : 'update',
    when: isNew || hasNewConfig ? 'canary' : 'after',
  };
  const changes = [
    ...(own.when === 'canary' || main?.request != null || isFirst ? [own] : []),
    ...[...ordered.changes, ...awaited].map(withImages),
    ...compared.deletions.deleted.map((one): Change => ({ ref: one, action: 'delete', when: 'last' })),
  ];
  const { migrations } = compared;
  const hasNewJobs = !isSameRelease(wanted, record?.digest) && migrations.some(({ isHook }) => isHook !== true);
  const ran = spec.command === 'rollback' ? (record?.migrations ?? []) : [];
  return {
    plan: {
      ...{ via, digest, changes, migrations, copies: ordered.copies },
      ...(undoes !== undefined && { undoes }),
      ...(helm !== undefined && { helm }),
      ...(isFirst && { isFirst }),
      ...(hasNewConfig && !isNew && { restartsStable: true }),
    },
    items: compared.items,
    main: undoes === undefined ? (main?.next ?? null) : null,
    isDue: wanted.isDue === true || isRetry || hasNewJobs || changes.some((one) => one !== own || via !== 'followers'),
    warnings: [
      ...(wanted.warnings ?? []),
      ...compared.deletions.warnings,
      ...hookWarnings(planning, migrations),
      ...(ran.length === 0
        ? []
        : [
            notUndone(
              `undo the migration ${ran.join(', ')}`,
              'Check that the earlier version works with the new schema',
            ),
          ]),
    ],
    permissions: compared.permissions,
  };
};

/** null: an ordinary rollback of stable alone. */
export const planApplication = async (
  planning: Planning,
  routeKinds: readonly ResourceKind[],
): Promise<Loaded<ApplicationPlan | null>> => {
  const wanted = await wantedOf(planning);
  if (!wanted.ok) return wanted;
  if (wanted.value === null) return ok(null);
  const compared = await compare(planning, wanted.value);
  if (!compared.ok) return compared;
  const planned = assemble(planning, wanted.value, compared.value, routeKinds);
  const { changes, migrations, copies } = planned.plan;
  if (changes.length <= MOST_CHANGES && Math.max(migrations.length, copies.length) <= 200) return ok(planned);
  const message = `The release changes ${changes.length} objects and has ${migrations.length} hooks. The limits are 2,000 and 200`;
  return problem([
    finding('application-too-large', wanted.value.via, message, 'Release a part of it in a separate step'),
  ]);
};

/** There is nothing for a canary to test. Helm then runs its own hooks, unless one may hold data. */
export const withoutCanary = (plan: PlannedApplication, deployment: string): PlannedApplication => {
  const runsHooks = plan.helm?.guardsHooks === true;
  const migrations = plan.migrations.filter(({ isHook }) => runsHooks || isHook !== true);
  const isStable = ({ ref }: Change): boolean => ref.kind === 'Deployment' && ref.name === deployment;
  const adoptsObjects = plan.changes.some(({ action, when }) => action === 'update' && when === 'before');
  const isEarly = plan.via !== 'helm' || migrations.length > 0 || adoptsObjects;
  const changes = plan.changes
    .filter((change) => plan.via !== 'followers' || !isStable(change))
    .map(
      (change): Change =>
        change.when === 'canary' || (change.when === 'before' && !isEarly) ? { ...change, when: 'after' } : change,
    );
  // Config first: new pods of stable must not start with the old one.
  const ordered = [...changes.filter((one) => !isStable(one)), ...changes.filter(isStable)];
  const direct = { ...plan, migrations, changes: ordered, copies: migrations.length === 0 ? [] : plan.copies };
  if (isEarly || plan.helm === undefined) return direct;
  // Only Helm writes, so it may generate the values itself.
  const { hasGenerated: _hasGenerated, ...helm } = plan.helm;
  return { ...direct, helm };
};
