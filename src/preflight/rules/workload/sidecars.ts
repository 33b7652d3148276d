import type { ReportFinding } from '../../../base/findings/finding.ts';
import { listChangedPaths } from '../../../base/kube/changed-paths.ts';
import { type Deployment, listPodSpecContainers } from '../../../base/kube/deployment.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { getControllerUid } from '../../../base/kube/owned.ts';
import { formatObjectRef } from '../../../base/kube/refs.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import { asRecord, asRecordArray, type UnknownRecord } from '../../../base/util/shape.ts';
import {
  buildDryRunPod,
  findCurrentReplicaSet,
  findVersionDeployment,
  listVersionPods,
  listVersionReplicaSets,
} from '../../../core/workloads/pods.ts';
import { type CheckContext, defineRule } from '../define-rule.ts';

/** The parts of a pod that also exist in a pod template, and can therefore be compared with it. */
interface PodParts {
  readonly annotations: unknown;
  readonly labels: unknown;
  readonly spec: unknown;
}

/** Removes the random suffix from the name of the ServiceAccount token volume, so that pods can be compared. */
const normalizeTokenVolumeName = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value ?? null).replace(/\bkube-api-access-[a-z0-9]{5}\b/g, 'kube-api-access')) as unknown;

/**
 * Fills in empty `volumes`, `volumeMounts` and `env` lists where a pod spec has none. An entry that an admission
 * webhook adds is then reported by its name, instead of as a whole new list.
 */
const withDefaultVolumeAndEnvLists = (spec: UnknownRecord): UnknownRecord => {
  const withContainerLists = (containers: unknown) =>
    asRecordArray(containers).map((container) => ({ volumeMounts: [], env: [], ...container }));
  return {
    volumes: [],
    ...spec,
    containers: withContainerLists(spec['containers']),
    initContainers: withContainerLists(spec['initContainers']),
  };
};

const getComparablePodParts = (pod: UnknownRecord): PodParts => {
  const { annotations, labels } = asRecord(pod['metadata']);
  return {
    annotations: normalizeTokenVolumeName(annotations ?? {}),
    labels: normalizeTokenVolumeName(labels ?? {}),
    spec: normalizeTokenVolumeName(withDefaultVolumeAndEnvLists(asRecord(pod['spec']))),
  };
};

/**
 * The pod fields that every API server fills in, including through its built-in admission plugins (ServiceAccount,
 * Priority, DefaultTolerationSeconds, LimitRanger). A template read from the API server already has most of them.
 */
const DEFAULTED_PATH_PATTERNS = [
  /^annotations\[kubernetes\.io\/limit-ranger\]$/,
  /^spec\.(restartPolicy|terminationGracePeriodSeconds|dnsPolicy|securityContext|schedulerName|serviceAccount|serviceAccountName)$/,
  /^spec\.(enableServiceLinks|preemptionPolicy|priority|tolerations|imagePullSecrets|volumes\[kube-api-access\])$/,
  /^spec\.(initContainers|containers)\[[^\]]+\]\.(terminationMessagePath|terminationMessagePolicy|imagePullPolicy|resources(\..*)?)$/,
  /^spec\.(initContainers|containers)\[[^\]]+\]\.volumeMounts(\[kube-api-access\])?$/,
  /\.ports(\[[^\]]*\])?\.protocol$/,
  /Probe\.((timeout|period)Seconds|(success|failure)Threshold|httpGet\.(scheme|path))$/,
  /\.(defaultMode|fieldRef\.apiVersion|hostPath\.type)$/,
] as const;

const isDefaultedByApiServer = (path: string): boolean => DEFAULTED_PATH_PATTERNS.some((pattern) => pattern.test(path));

/** Lists the field paths that admission changed in a pod. */
const listAdmissionChanges = (sent: UnknownRecord, admitted: UnknownRecord): readonly string[] => {
  const [before, after] = [getComparablePodParts(sent), getComparablePodParts(admitted)];
  return (['annotations', 'labels', 'spec'] as const).flatMap((part) =>
    listChangedPaths(before[part], after[part], part),
  );
};

/** Matches the fields that differ between pods anyway: the node, the hostname and the revision hash labels. */
const PER_POD_PATH = /^(spec\.(nodeName|hostname)|labels\.pod-template-hash|labels\.controller-revision-hash)$/;

const getContainerNames = (spec: unknown): ReadonlySet<string> =>
  new Set(listPodSpecContainers(asRecord(spec)).map(({ name }) => name));

const subtractContainerNames = (names: ReadonlySet<string>, others: ReadonlySet<string>): readonly string[] =>
  [...names].filter((name) => !others.has(name)).sort();

interface PodComparison {
  readonly podRefText: string;
  /** The sample pod as it was sent to the API server in a dry run, before admission changed it. */
  readonly submittedPod: UnknownRecord;
  readonly admitted: KubeObject;
  readonly stable: Deployment;
  /** A pod of stable's current ReplicaSet, or null if none was read. */
  readonly stablePod: KubeObject | null;
}

const collectPodsForAdmissionComparison = ({ cache, target }: CheckContext): PodComparison | null => {
  const stable = findVersionDeployment(cache, target, 'stable');
  if (stable === null) return null;
  const sample = buildDryRunPod(stable, target);
  const admitted = cache.get(sample.ref);
  if (admitted === null) return null;
  const replicaSetUid = findCurrentReplicaSet(listVersionReplicaSets(cache, target, 'stable'))?.metadata.uid ?? null;
  const stablePod =
    listVersionPods(cache, target, 'stable').find(
      (candidate) => replicaSetUid !== null && getControllerUid(candidate) === replicaSetUid,
    ) ?? null;
  return { podRefText: formatObjectRef(sample.ref), submittedPod: asRecord(sample.body), admitted, stable, stablePod };
};

const formatTruncatedList = (names: readonly string[]): string =>
  names.length <= 10
    ? names.map(toSanitizedLine).join(', ')
    : `${names.slice(0, 10).map(toSanitizedLine).join(', ')} and ${names.length - 10} more`;

const reportInjectedSidecars = ({ podRefText, submittedPod, admitted }: PodComparison, report: ReportFinding): void => {
  const names = subtractContainerNames(getContainerNames(admitted['spec']), getContainerNames(submittedPod['spec']));
  if (names.length === 0) return;
  const verb = names.length === 1 ? 'is' : 'are';
  const message = `${formatTruncatedList(names)} ${verb} also injected into the canary's pods. Pod readiness includes ${names.length === 1 ? 'it' : 'them'}, and images are set by container name.`;
  report('sidecar-injected', { where: podRefText, message });
};

/**
 * Reports sidecars that are injected into only one version, which would make the canary analysis compare different
 * setups.
 */
const checkSidecarMismatch = (
  { podRefText, admitted, submittedPod, stable, stablePod }: PodComparison,
  report: ReportFinding,
): void => {
  if (stablePod === null) return;
  const canarySidecars = subtractContainerNames(
    getContainerNames(admitted['spec']),
    getContainerNames(submittedPod['spec']),
  );
  const stableSidecars = subtractContainerNames(
    getContainerNames(stablePod['spec']),
    getContainerNames(stable.template['spec']),
  );
  const stableOnlyNames = stableSidecars.filter((name) => !canarySidecars.includes(name));
  const canaryOnlyNames = canarySidecars.filter((name) => !stableSidecars.includes(name));
  const advice = 'Check how the injector selects pods. Restart stable if its pods predate the injector.';
  if (stableOnlyNames.length > 0) {
    const message = `Stable's pods have ${formatTruncatedList(stableOnlyNames)} injected, but the canary's would not.`;
    report('sidecar-stable-only', { where: podRefText, message, advice });
  }
  if (canaryOnlyNames.length > 0) {
    const message = `The canary's pods would have ${formatTruncatedList(canaryOnlyNames)} injected, but stable's do not.`;
    report('sidecar-canary-only', { where: podRefText, message, advice });
  }
};

/**
 * Reports fields that a mutating webhook changes in the canary's pods but not in stable's. The changes are only
 * reported, not reverted.
 */
const checkCanaryOnlyMutations = (
  { podRefText, submittedPod, admitted, stable, stablePod }: PodComparison,
  report: ReportFinding,
): void => {
  const stableChanges = new Set(stablePod === null ? [] : listAdmissionChanges(stable.template, stablePod));
  const sidecarNames = subtractContainerNames(
    getContainerNames(admitted['spec']),
    getContainerNames(submittedPod['spec']),
  );
  const isInjected = (path: string): boolean => sidecarNames.some((name) => path.includes(`ontainers[${name}]`));
  const paths = listAdmissionChanges(submittedPod, admitted).filter(
    (path) =>
      !stableChanges.has(path) && !isInjected(path) && !isDefaultedByApiServer(path) && !PER_POD_PATH.test(path),
  );
  if (paths.length === 0) return;
  const message = `Admission modifies fields of the canary's pods that it did not modify for stable: ${formatTruncatedList(paths)}.`;
  const advice = 'A mutating webhook causes this. The canary is analysed with these changes.';
  report('admission-changes-canary', { where: podRefText, message, advice });
};

/** Checks how admission webhooks change the canary's pods, using the dry run of a sample pod. */
export const sidecarsCheck = defineRule({
  name: 'sidecars',
  check: (context, report) => {
    const comparison = collectPodsForAdmissionComparison(context);
    if (comparison === null) return;
    // Injected sidecars are listed only for `command: plan`, as information. A sidecar that both versions have is
    // harmless, and `checkSidecarMismatch` reports a sidecar that only one version has.
    if (context.spec.command === 'plan') reportInjectedSidecars(comparison, report);
    checkSidecarMismatch(comparison, report);
    checkCanaryOnlyMutations(comparison, report);
  },
});
