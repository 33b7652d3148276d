import { type Finding, finding } from '../../findings/finding.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import { listIn, listRef, type ObjectCache, type ResourceKind } from '../../kube/objects/objects.ts';
import type { ClusterRule } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { ciliumCoverage } from '../../workloads/deployment/canary/cilium.ts';
import { coverageOf } from '../../workloads/deployment/canary/coverage.ts';
import { calicoSelector } from './calico-selector.ts';
import { alone, coveredIn, listing, oneSided } from './mismatch.ts';

const CONSEQUENCE = 'the canary could not reach or be reached as stable can, or could where stable cannot';

const CALICO: readonly ResourceKind[] = [
  { apiVersion: 'projectcalico.org/v3', kind: 'NetworkPolicy', plural: 'networkpolicies' },
  { apiVersion: 'crd.projectcalico.org/v1', kind: 'NetworkPolicy', plural: 'networkpolicies' },
];
/** As `allow` names it: Kubernetes has a kind of the same name. */
const CALICO_NAME = 'CalicoNetworkPolicy';

const findCilium = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const covered = coveredIn(cache, target);
  if (covered === null) return [];
  return alone(
    'network-policy-mismatch',
    target,
    COPIED.CiliumNetworkPolicy.kind,
    listIn(cache, listRef(COPIED.CiliumNetworkPolicy, target.namespace)).map((object) => ({
      object,
      coverage: ciliumCoverage(object, covered.pods),
    })),
    CONSEQUENCE,
  );
};

const notUnderstood = (target: Target, name: string): Finding =>
  finding(
    'calico-selector-unknown',
    `${CALICO_NAME} ${target.namespace}/${name}`,
    `the selector of Calico's NetworkPolicy ${target.namespace}/${name} is not understood, so whether it covers the canary was not checked`,
  );

const findCalico = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const covered = coveredIn(cache, target);
  if (covered === null) return [];
  const all = CALICO.flatMap((type) => listIn(cache, listRef(type, target.namespace)));
  const policies = [...new Map(all.map((policy) => [policy.metadata.name, policy])).values()];
  return policies.flatMap((policy) => {
    const { name } = policy.metadata;
    const test = calicoSelector(textOf(fieldsOf(policy['spec'])['selector']) ?? '');
    if (test === null) return [notUnderstood(target, name)];
    // Both arms are in one namespace, which Calico lets selectors ask for as a label.
    const here = { 'projectcalico.org/namespace': target.namespace, 'projectcalico.org/orchestrator': 'k8s' };
    const coverage = coverageOf((labels) => test({ ...labels, ...here }), covered.pods);
    return coverage === 'stable' || coverage === 'canary'
      ? [oneSided('network-policy-mismatch', target, CALICO_NAME, name, coverage, CONSEQUENCE)]
      : [];
  });
};

const KINDS = [COPIED.CiliumNetworkPolicy, ...CALICO];

export const networkPlugins: ClusterRule = {
  name: 'network-plugins',
  reads: ({ target }) => KINDS.map((type) => listRef(type, target.namespace)),
  permissions: KINDS.map((type) => listing(type, 'tell policies that miss the canary')),
  find: ({ target }, cache) => [...findCilium(cache, target), ...findCalico(cache, target)],
};
