// Finds the Service and the route with pre-flight's discovery, and asks where that is ambiguous.
import { listRef, type ObjectCache } from '../../kube/objects/objects.ts';
import { routeOf, withInferredService } from '../../preflight/choose-route.ts';
import type { InputWithPaths } from '../../preflight/preflight.ts';
import { requestOf } from '../../preflight/workload-request.ts';
import { refused } from '../../rollout/model/rejection.ts';
import { readAll } from '../../rollout/reconciler/observe.ts';
import { problemFinding } from '../../rules/cluster/api-errors.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import type { Cli } from '../subcommand.ts';
import { type Choice, choose } from './choose.ts';
import type { Stop } from './release.ts';

export interface FoundRoute {
  /** null: no Service selects the pods. */
  readonly service: string | null;
  /** Pre-flight would not find the Service by itself. */
  readonly isServiceNeeded: boolean;
  /** The value of the input `route`. */
  readonly routes: readonly string[];
}

const findService = async (
  cli: Cli,
  input: InputWithPaths,
  seen: ObjectCache,
): Promise<Result<string | null, Stop>> => {
  const request = await withInferredService(input, requestOf(input), seen);
  if (request.service !== null) return ok(request.service);
  const [first, ...others] = input.workload
    .services(seen, request)
    .map((value) => ({ value, label: value, flags: `--service ${value}` }));
  return first === undefined ? ok(null) : choose(cli, 'Service', [first, ...others]);
};

/** Each route to the Service. Those of one router can also be split together, which is the first choice. */
const routeChoices = async (input: InputWithPaths, name: string): Promise<readonly Choice<readonly string[]>[]> => {
  const { cluster, namespace, paths, signal } = input;
  const found = await Promise.all(
    paths.map(async ({ type, word, router, splits }) => {
      const listed = word === null ? null : await cluster.list(listRef(type, namespace), signal);
      const routes = listed?.kind === 'ok' ? listed.value.filter((one) => splits(one, { namespace, name })) : [];
      return routes.map(({ metadata }) => ({ router, route: `${word}/${metadata.name}` }));
    }),
  );
  const groups = [...Map.groupBy(found.flat(), ({ router }) => router).values()].map((all) =>
    all.map(({ route }) => route),
  );
  return [...groups.filter((routes) => routes.length > 1), ...groups.flat().map((route) => [route])].map((value) => ({
    value,
    label: value.join(' and '),
    flags: `--route ${value.join(',')}`,
  }));
};

export const findRoute = async (cli: Cli, input: InputWithPaths): Promise<Result<FoundRoute, Stop>> => {
  const { cluster, workload, spec, signal } = input;
  const read = await readAll(cluster, workload.discoveryReads(requestOf(input)), signal);
  if (read.kind === 'failed') return problem(refused([problemFinding(read.problem, read.what, cluster.server)], null));
  const service = await findService(cli, input, read.seen);
  if (!service.ok) return service;
  const request = { ...requestOf(input), service: service.value };
  const found = { service: service.value, isServiceNeeded: workload.services(read.seen, request).length > 1 };
  const chosen = await routeOf(input, service.value, request, read.seen);
  if (chosen.ok) {
    const routes = chosen.value.routes.map(({ namespace, name }, index) =>
      [chosen.value.words[index], ...(namespace === input.namespace ? [] : [namespace]), name].join('/'),
    );
    return ok({ ...found, routes: routes.length === 0 ? [chosen.value.router.name] : routes });
  }
  const { rule, code, message } = chosen.problem;
  if (
    spec.route === null &&
    code !== 'forbidden' &&
    (rule === 'route-none-found' || rule === 'route-without-service')
  ) {
    const isSwitched = spec.fallsBackToSelector === true && service.value !== null;
    const [route, how] = isSwitched
      ? ['selector', "switches the Service's selector"]
      : ['replicas', 'splits traffic by pod count'];
    cli.run.log.warning(`${message} Using \`route: ${route}\`, which ${how}. --route overrides it`);
    return ok({ ...found, routes: [route] });
  }
  const [first, ...others] = rule === 'route-ambiguous' ? await routeChoices(input, service.value ?? '') : [];
  if (first === undefined) return problem(refused([chosen.problem], null));
  const routes = await choose(cli, 'route', [first, ...others]);
  return routes.ok ? ok({ ...found, routes: routes.value }) : routes;
};
