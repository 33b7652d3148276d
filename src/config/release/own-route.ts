import { atInput } from '../../findings/position.ts';
import type { RouteChoice, Spec } from '../../rollout/model/spec.ts';
import type { Parts } from '../parts.ts';
import { type Reading, releasedKind } from '../text/fields.ts';
import { quote } from '../text/words.ts';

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
