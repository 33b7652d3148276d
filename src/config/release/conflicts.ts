// Inputs that conflict with the kind of release: a Knative Service, a hand-made pair, `promote-at`.
import { atInput } from '../../findings/position.ts';
import type { RouteChoice, Spec } from '../../rollout/model/spec.ts';
import { ALL_TRAFFIC } from '../../util/units.ts';
import type { Parts } from '../parts.ts';
import { type Reading, releasedKind } from '../text/fields.ts';
import { listed, quote } from '../text/words.ts';
import { formatPercent } from './weights.ts';

/** The word of its route, and of itself. */
const KNATIVE = 'ksvc';

/** What a Deployment needs, and what keeps and splits its versions itself has no use for. */
const OF_DEPLOYMENTS = {
  'canary-deployment': 'it keeps its versions side by side itself',
  service: 'its traffic is split by its own `spec.traffic`',
  manifest: 'it is released by `image`',
  copy: 'its versions are made by its own controller',
} as const;

const placeOf = (reading: Reading, name: string) => reading.given(name)?.tree.place ?? atInput(name);

const reportOthers = (reading: Reading, { conduct, surroundings }: Parts, what: string): void => {
  for (const [name, why] of Object.entries(OF_DEPLOYMENTS))
    if (reading.given(name) !== null)
      reading.report(placeOf(reading, name), `not with a ${what}: ${why}; leave it out`);
  if (conduct.until?.kind === 'promotion')
    reading.report(
      placeOf(reading, 'until'),
      `not with a ${what}: at the end there is nothing left for a deploy step to update; name a weight`,
    );
  if (surroundings.promoteAt === 'last-step')
    reading.report(placeOf(reading, 'promote-at'), `not with a ${what}: its canary is the next stable; leave it out`);
};

const isOwn = (route: RouteChoice | null, name: string | null): boolean =>
  route === null ||
  (route.kind === 'objects' && route.routes.every((one) => one.kind === KNATIVE && one.name === name));

/** What splits its traffic itself is its own route. Reports what else was asked for; {}: a Deployment is released. */
export const ownRoute = (
  reading: Reading,
  parts: Parts,
  command: Spec['command'],
  name: string | null,
): Partial<Pick<Spec, 'workload' | 'route'>> => {
  const other = releasedKind(reading);
  const { route } = parts;
  const place = placeOf(reading, 'route');
  if (other?.workload === undefined) {
    if (route?.kind === 'objects' && route.routes.some(({ kind }) => kind === KNATIVE))
      reading.report(
        place,
        'a Service of Knative leads to its own versions only; release it by `deployment: ksvc/NAME`',
      );
    return {};
  }
  reportOthers(reading, parts, other.title);
  if (command === 'rollback')
    reading.report(
      placeOf(reading, 'command'),
      `\`rollback\` knows the version before of Deployments only; release that one's image with \`run\``,
    );
  if (!isOwn(route, name))
    reading.report(
      place,
      `a ${other.title} splits its traffic itself; leave \`route\` out, or write ${quote(`${KNATIVE}/${name}`)}`,
    );
  return { workload: other.workload, route: { kind: 'objects', routes: [{ kind: KNATIVE, name: name ?? '' }] } };
};

/** The two Deployments of a pair, and what else would say what the canary is. */
export const reportPair = (reading: Reading, deployment: string | null, canary: string | null): void => {
  const given = reading.given('canary-deployment');
  if (given === null || canary === null) return;
  const { place } = given.tree;
  if (canary === deployment)
    reading.report(place, `names stable itself, as \`deployment\` does; name the other Deployment`);
  if (reading.given('manifest') !== null)
    reading.report(
      place,
      'not with `manifest`, whose whole template a Deployment of your own would not keep; use `image`, or leave `canary-deployment` out',
    );
};

/** Updated in place, stable has users all the time: what needs all of them on the canary does not go with it. */
export const reportInPlace = (
  reading: Reading,
  { steps, splitBy, conduct, surroundings }: Pick<Parts, 'steps' | 'splitBy' | 'conduct' | 'surroundings'>,
): void => {
  // Where pods are the weight, stable is always updated in place.
  if (surroundings.promoteAt !== 'last-step' || steps === null || splitBy === 'replicas') return;
  const weights = steps.map(({ weight }) => weight);
  const placeOf = (name: string) => reading.given(name)?.tree.place ?? atInput(name);
  if (conduct.until?.kind === 'promotion')
    reading.report(
      placeOf('until'),
      `\`promotion\` waits with all traffic on the canary, which it never has with \`promote-at: last-step\`; write one of the weights ${listed(weights.map(formatPercent))}, or leave \`promote-at\` out`,
    );
  if (weights.at(-1) === ALL_TRAFFIC)
    reading.report(
      placeOf('promote-at'),
      '`last-step` updates stable while it has users, and at the last weight, 100 %, it has none; end the weights below 100, or leave `promote-at` out',
    );
};
