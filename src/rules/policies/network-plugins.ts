import { type Finding, finding } from '../../findings/finding.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import { listIn, listRef, type ObjectCache, type ResourceKind } from '../../kube/objects/objects.ts';
import type { ClusterRule } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { coverageOf } from '../../workloads/deployment/canary/coverage.ts';
import { ciliumCoverage } from '../../workloads/deployment/canary/network-policies.ts';
import { alone, coveredIn, listing, oneSided } from './mismatch.ts';

type Labels = Readonly<Record<string, string>>;
type Test = (labels: Labels) => boolean;
type Read<Value> = { readonly value: Value; readonly rest: string } | null;

const LONGEST = 10_000;
const DEEPEST = 50;

const take = (text: string, pattern: RegExp): Read<string> => {
  const found = pattern.exec(text);
  return found === null ? null : { value: found[1] ?? found[0], rest: text.slice(found[0].length).trimStart() };
};

const literal = (text: string): Read<string> => take(text, /^"([^"]*)"/) ?? take(text, /^'([^']*)'/);

const literals = (text: string): Read<readonly string[]> => {
  const [, inside, rest] = /^\{([^}]*)\}\s*([\s\S]*)$/.exec(text) ?? [];
  if (inside === undefined || rest === undefined) return null;
  const values = [...inside.matchAll(/"([^"]*)"|'([^']*)'/g)].map(([, double, single]) => double ?? single ?? '');
  return { value: values, rest };
};

const OPERATORS: readonly (readonly [RegExp, (actual: string | undefined, wanted: string) => boolean])[] = [
  [/^==/, (actual, wanted) => actual === wanted],
  [/^!=/, (actual, wanted) => actual !== wanted],
  [/^contains\b/, (actual, wanted) => actual?.includes(wanted) === true],
  [/^starts with\b/, (actual, wanted) => actual?.startsWith(wanted) === true],
  [/^ends with\b/, (actual, wanted) => actual?.endsWith(wanted) === true],
];

const comparison = (key: string, text: string): Read<Test> => {
  const negated = take(text, /^not in\b/);
  const list = negated ?? take(text, /^in\b/);
  if (list !== null) {
    const read = literals(list.rest);
    if (read === null) return null;
    const isIn: Test = (labels) => labels[key] !== undefined && read.value.includes(labels[key]);
    return { value: negated === null ? isIn : (labels) => !isIn(labels), rest: read.rest };
  }
  for (const [pattern, holds] of OPERATORS) {
    const operator = take(text, pattern);
    const wanted = operator === null ? null : literal(operator.rest);
    if (wanted !== null) return { value: (labels) => holds(labels[key], wanted.value), rest: wanted.rest };
  }
  return null;
};

const term = (text: string, depth: number): Read<Test> => {
  if (depth > DEEPEST) return null;
  const not = take(text, /^!/);
  if (not !== null) {
    const inner = term(not.rest, depth + 1);
    return inner === null ? null : { value: (labels) => !inner.value(labels), rest: inner.rest };
  }
  const open = take(text, /^\(/);
  if (open !== null) {
    const inner = either(open.rest, depth + 1);
    const close = inner === null ? null : take(inner.rest, /^\)/);
    return inner === null || close === null ? null : { value: inner.value, rest: close.rest };
  }
  const all = take(text, /^(?:all|global)\(\s*\)/);
  if (all !== null) return { value: () => true, rest: all.rest };
  const has = take(text, /^has\(\s*([\w./-]+)\s*\)/);
  if (has !== null) return { value: (labels) => labels[has.value] !== undefined, rest: has.rest };
  const key = take(text, /^[\w./-]+/);
  return key === null ? null : comparison(key.value, key.rest);
};

const joined = (
  part: (text: string, depth: number) => Read<Test>,
  operator: RegExp,
  join: (tests: readonly Test[]) => Test,
) => {
  return (text: string, depth: number): Read<Test> => {
    const first = part(text, depth);
    if (first === null) return null;
    const tests = [first.value];
    let { rest } = first;
    for (let next = take(rest, operator); next !== null; next = take(rest, operator)) {
      const following = part(next.rest, depth);
      if (following === null) return null;
      tests.push(following.value);
      rest = following.rest;
    }
    return { value: join(tests), rest };
  };
};

const both = joined(term, /^&&/, (tests) => (labels) => tests.every((test) => test(labels)));
const either: (text: string, depth: number) => Read<Test> = joined(
  both,
  /^\|\|/,
  (tests) => (labels) => tests.some((test) => test(labels)),
);

/**
 * A selector of Calico's own language, as a test of labels; null when it is not understood. An empty one is `all()`.
 * https://docs.tigera.io/calico/latest/reference/resources/networkpolicy#selectors
 */
export const calicoSelector = (text: string): Test | null => {
  if (text.trim() === '') return () => true;
  const read = text.length > LONGEST ? null : either(text.trim(), 0);
  return read?.rest === '' ? read.value : null;
};

const CONSEQUENCE = 'the canary would have different network access than stable';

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
    `Could not parse the selector of Calico NetworkPolicy ${target.namespace}/${name}, so it is unknown whether the policy covers the canary.`,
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
  permissions: KINDS.map((type) => listing(type, 'detect Cilium and Calico policies that do not cover the canary')),
  find: ({ target }, cache) => [...findCilium(cache, target), ...findCalico(cache, target)],
};
