// Validates `preview`, `match`, `mirror` and `sticky` against the router.
import { type Finding, finding } from '../findings/finding.ts';
import { type ObjectCache, objectIn } from '../kube/objects/objects.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import { cohortText, PLAIN_ADDRESS } from '../rollout/model/cohort-text.ts';
import type { Target, UnroutedTarget } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Cohort } from '../rollout/model/traffic.ts';
import { formatWeight } from '../util/format.ts';
import { withStickyCookie } from './sticky.ts';

type Resolved = UnroutedTarget;
type Analysed = { readonly metrics: readonly unknown[] };

const WHERE = 'preview';

const named = (routers: readonly TrafficRouter[], { kind }: Cohort): string =>
  routers
    .filter(({ abilities }) => abilities[kind])
    .map(({ name }) => `\`${name}\``)
    .join(', ');

/** The canary's pods answer the testers too: what they try out would speak for or against the version. */
const counted = (cohort: Cohort, why: string): Finding =>
  finding(
    'preview-counted',
    WHERE,
    `${why}, so canary pods would serve requests with ${cohortText(cohort)}, and those requests would count in the canary analysis.`,
    'Remove `preview`. Allowing this is only safe if testers send very few requests that may fail.',
    { allow: 'counted-preview' },
  );

/** The preview target, as far as this router supports it. */
const previewFor = (
  target: Resolved,
  spec: Pick<Spec, 'preview' | 'match'> & Analysed,
  router: TrafficRouter,
  routers: readonly TrafficRouter[],
): { readonly target: Resolved; readonly findings: readonly Finding[] } => {
  const { preview, ...rest } = target;
  const cohort = spec.match ?? spec.preview;
  if (cohort === undefined) return { target, findings: [] };
  // What keeps its versions itself has neither a pod nor a Service for them.
  const hasPlace = spec.match === undefined ? preview !== undefined : target.canaryService !== null;
  if (!hasPlace || router.preview === undefined || !router.abilities[cohort.kind]) {
    const why = `Router \`${router.name}\` cannot match requests by ${cohortText(cohort)}.`;
    const advice = `Supported routers: ${named(routers, cohort)}. With any router, you can reach the new version with \`kubectl port-forward\` to the canary Deployment.`;
    const where = spec.match === undefined ? WHERE : 'match';
    return { target: rest, findings: [finding('preview-unsupported', where, why, advice)] };
  }
  if (spec.match !== undefined)
    return { target: { ...rest, preview: { cohort, own: null, match: true } }, findings: [] };
  if (router.preview.ownPod && preview?.own !== null) return { target, findings: [] };
  const why = router.preview.ownPod
    ? 'With `canary-deployment`, no separate preview pod is created'
    : `Router \`${router.name}\` supports only one canary per route`;
  // Without metrics no request is counted.
  const findings = spec.metrics.length === 0 ? [] : [counted(cohort, why)];
  return { target: { ...rest, preview: { cohort, own: null } }, findings };
};

/** The routing options beside the weights. */
export const withPreviewAndMirror = (
  target: Resolved,
  spec: Pick<Spec, 'mirror' | 'preview' | 'match' | 'sticky' | 'timeoutMs' | 'surroundings'> & Analysed,
  router: TrafficRouter,
  routers: readonly TrafficRouter[],
): ReturnType<typeof previewFor> => {
  const preview = previewFor(target, spec, router, routers);
  const mirror = mirrorFor(preview.target, spec, router, routers);
  const sticky = withStickyCookie(mirror.target, spec, router, routers);
  return { target: sticky.target, findings: [...preview.findings, ...mirror.findings, ...sticky.findings] };
};

/** With the address by which testers reach it, now that the routes were read. */
export const withAddress = (target: Target, router: TrafficRouter, cache: ObjectCache): Target => {
  const { preview, service, routes } = target;
  if (preview === undefined || service === null) return target;
  const [address] = routes.flatMap((ref) => {
    const object = objectIn(cache, ref);
    const found = object === null ? null : (router.preview?.address(object, service) ?? null);
    // A path may be a pattern: its host is an address all the same.
    return found === null ? [] : [found, found.split('/')[0] ?? ''].filter((one) => PLAIN_ADDRESS.test(one));
  });
  return address === undefined ? target : { ...target, preview: { ...preview, address } };
};

/** Copies of requests for the canary before its first user, as this router can send them. */
const mirrorFor = (
  target: Resolved,
  { mirror }: Pick<Spec, 'mirror'>,
  router: TrafficRouter,
  routers: readonly TrafficRouter[],
): { readonly target: Resolved; readonly findings: readonly Finding[] } => {
  if (mirror === undefined) return { target, findings: [] };
  if (!router.abilities.mirror) {
    const can = routers.filter(({ abilities }) => abilities.mirror).map(({ name }) => `\`${name}\``);
    return {
      target,
      findings: [
        finding(
          'mirror-unsupported',
          'mirror',
          `Router \`${router.name}\` cannot mirror a percentage of requests.`,
          `Remove \`mirror\`. Supported routers: ${can.join(', ')}.`,
        ),
      ],
    };
  }
  const twice = finding(
    'mirror-repeated-requests',
    'mirror',
    `The new version would receive copies of ${formatWeight(mirror)} of requests and repeat their side effects, including orders and payments.`,
    'Allow this only if every request is idempotent, or the new version writes to a separate data store.',
    { allow: 'repeated-requests' },
  );
  return { target: { ...target, mirrors: true }, findings: [twice] };
};
