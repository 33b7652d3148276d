// Facts: fluxcd/flagger 1.44, pkg/apis/flagger/v1beta1/canary.go and pkg/controller/scheduler*.go.

import { asKind } from '../../../kube/objects/built-in.ts';
import { valueAt } from '../../../kube/objects/json-patch.ts';
import { type KubeObject, type ListRef, listIn, listRef } from '../../../kube/objects/objects.ts';
import type { ControllerSnapshot } from '../../../ports/external-controller.ts';
import type { ControllerCheck, ControllerStep } from '../../../rollout/model/external.ts';
import type { Reason } from '../../../rollout/model/reason.ts';
import { countOf, type Fields, fieldsOf, listOf, textOf } from '../../../util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../../util/units.ts';
import { items, plain } from '../../../workloads/deployment/read/shape.ts';
import { countAt, goDuration, isSet, quoted, reasonOf, textAt } from '../shared.ts';

const analysisOf = (canary: KubeObject): Fields =>
  fieldsOf(valueAt(canary, '/spec/analysis') ?? valueAt(canary, '/spec/canaryAnalysis'));

export const isSkipped = (canary: KubeObject): boolean =>
  isSet(canary, '/spec/skipAnalysis') || Object.keys(analysisOf(canary)).length === 0;

export const intervalOf = (canary: KubeObject): Ms =>
  Math.max(10_000, goDuration(textOf(analysisOf(canary)['interval']) ?? '') ?? 60_000);

export const thresholdOf = (canary: KubeObject): number => countOf(analysisOf(canary)['threshold']) || 1;

/** The controller's `-mesh-provider` flag is not in the Canary. It shows as iterations that the spec does not ask for. */
const isRouterless = (canary: KubeObject): boolean =>
  textAt(canary, '/spec/provider') === 'kubernetes' ||
  (!countOf(analysisOf(canary)['iterations']) &&
    countAt(canary, '/status/iterations') > 0 &&
    countAt(canary, '/status/canaryWeight') === 0);

/** Above 0 it is blue-green or an A/B test. Without a router Flagger makes ten of them by itself. */
export const iterationsOf = (canary: KubeObject): number =>
  countOf(analysisOf(canary)['iterations']) || (isRouterless(canary) ? 10 : 0);

/** Blue-green switches after its last iteration, if there is a router. null: only the controller's flag says so. */
export const switchedWeight = (canary: KubeObject): BasisPoints | null => {
  if (isRouterless(canary)) return 0;
  return textAt(canary, '/spec/provider') === '' ? null : ALL_TRAFFIC;
};

export const hooksOf = (canary: KubeObject, ...types: readonly string[]): readonly string[] =>
  items(analysisOf(canary)['webhooks'])
    .filter(({ type }) => types.includes(textOf(type) || 'rollout'))
    .map(({ name }) => plain(textOf(name) ?? ''));

/** `stepWeight` goes before `stepWeights`, whose last one goes before `maxWeight`; the last step may pass the maximum. */
const weightsOf = (analysis: Fields): readonly number[] => {
  const listed = listOf(analysis['stepWeights']).flatMap((one) => countOf(one) ?? []);
  const step = countOf(analysis['stepWeight']) ?? 0;
  const most = Math.min(100, listed.at(-1) ?? (countOf(analysis['maxWeight']) || 100));
  return step === 0 ? listed.slice(0, 100) : Array.from({ length: Math.ceil(most / step) }, (_, at) => (at + 1) * step);
};

/** Why Flagger would stay at one weight forever: it only advances or promotes while `nextStepWeight` is above 0. */
export const stallOf = (canary: KubeObject): string | null => {
  const analysis = analysisOf(canary);
  if (iterationsOf(canary) > 0 || countOf(analysis['stepWeight'])) return null;
  const weights = [0, ...weightsOf(analysis)];
  if (weights.length === 1) return 'its analysis has no `stepWeight`, `stepWeights` or `iterations`';
  const last = weights.find((weight, index) => weight >= 100 || (weights[index + 1] ?? 100) <= weight) ?? 100;
  return last >= 100 ? null : `its \`stepWeights\` do not increase after ${last}`;
};

export const stepsOf = (canary: KubeObject): readonly ControllerStep[] => {
  const iterations = iterationsOf(canary);
  const weights = iterations > 0 ? [0] : weightsOf(analysisOf(canary));
  return weights.map((weight, index) => ({
    weight: Math.min(100, weight) * 100,
    intervalMs: intervalOf(canary) * Math.max(1, iterations),
    approval:
      hooksOf(canary, 'confirm-traffic-increase', index === weights.length - 1 ? 'confirm-promotion' : '').length > 0,
  }));
};

export const eventsOf = ({ ref, object }: ControllerSnapshot): ListRef => ({
  ...listRef({ apiVersion: 'v1', kind: 'Event', plural: 'events' }, ref.namespace),
  fieldSelector: `involvedObject.uid=${object.metadata.uid ?? ''},type=Warning`,
});

/** These follow every rollback, whatever its cause. */
const NO_CAUSE = /^(?:Canary failed!|Rolling back \S+ failed checks threshold|Post-rollout hook)/;

/** Its last complaint since a time of its own clock. Only Events say why, and they get lost: nothing is decided by them. */
export const complaintSince = (snapshot: ControllerSnapshot, since: Ms): string | null => {
  const last = listIn(snapshot.seen, eventsOf(snapshot))
    .map((event) => asKind('Event', event))
    .map(({ lastTimestamp, message = '' }) => ({
      at: Date.parse(lastTimestamp ?? ''),
      text: message.replace('(combined from similar events): ', ''),
    }))
    .filter(({ at, text }) => at >= since && !NO_CAUSE.test(text))
    .sort((one, other) => one.at - other.at)
    .at(-1);
  return last === undefined ? null : quoted(last.text.replace(/^(?:Halt (?:\S+ )?advancement|Rolling back \S+) /, ''));
};

const SPOKEN: readonly (readonly [name: string, words: string])[] = [
  ['request-success-rate', 'success rate'],
  ['request-duration', 'request duration'],
];

const isBeyond = (complaint: string, name: string): boolean => {
  const words = SPOKEN.find(([one]) => one === name)?.[1] ?? name;
  return complaint.startsWith(`${words} `) && /^\S+ [<>] \S+$/.test(complaint.slice(words.length + 1));
};

const isAbout = (complaint: string, name: string): boolean =>
  isBeyond(complaint, name) || complaint.includes(`check ${name} failed`);

const limitText = ({ name, threshold, thresholdRange }: Fields): string => {
  const { min, max } = fieldsOf(thresholdRange ?? { [name === 'request-success-rate' ? 'min' : 'max']: threshold });
  const limits = [typeof min === 'number' && `at least ${min}`, typeof max === 'number' && `at most ${max}`];
  return limits.filter((one) => one !== false).join(', ');
};

/** Flagger tells no values. That a step followed is all that says that they held. */
export const checksOf = (
  canary: KubeObject,
  verdict: ControllerCheck['verdict'],
  complaint: string | null = null,
): readonly ControllerCheck[] =>
  [
    ...items(analysisOf(canary)['metrics']).map((one) => [plain(textOf(one['name']) ?? ''), limitText(one)] as const),
    ...hooksOf(canary, 'pre-rollout', 'rollout').map((name) => [name, 'a webhook'] as const),
  ].map(([name, explanation]) =>
    complaint !== null && isAbout(complaint, name)
      ? { name, verdict: 'failed', value: null, explanation: complaint }
      : { name, verdict, value: null, explanation },
  );

export const failureOf = ({ object }: ControllerSnapshot, complaint: string | null): Reason => {
  if (complaint === null)
    return reasonOf('engine-failed', 'Flagger gave it up, and no Event that can be read says why; its log does');
  const text = `Flagger: ${complaint}`;
  const metric = checksOf(object, 'pending').find(({ name }) => isBeyond(complaint, name));
  if (metric !== undefined) return reasonOf('metric-failed', text, metric.name);
  if (complaint.startsWith('manual webhook')) return reasonOf('aborted-by-user', text);
  return reasonOf(
    /^canary \w+ \S+ not ready|^progress deadline/.test(complaint) ? 'canary-not-ready' : 'engine-failed',
    text,
  );
};
