import type { Finding } from '../../findings/finding.ts';
import { finding } from '../../findings/finding.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
} from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { resource, warningRow } from './mismatch.ts';

export const MIDDLEWARE = resource('traefik.io/v1alpha1', 'Middleware', 'middlewares');

/** In its ingress mode Linkerd goes by this header, not by the address that was called: https://linkerd.io/2.9/tasks/using-ingress/ */
const OVERRIDE = 'l5d-dst-override';

const routesOf = ({ routes }: Target) => routes.filter(({ kind }) => kind === 'IngressRoute');

const middlewaresOf = (route: KubeObject): readonly unknown[] =>
  listOf(fieldsOf(route['spec'])['routes'])
    .flatMap((rule) => listOf(fieldsOf(rule)['middlewares']).map(fieldsOf))
    .filter(({ namespace }) => !namespace || namespace === route.metadata.namespace)
    .map(({ name }) => name);

const namesStable = (middleware: KubeObject, { service, namespace }: Target): boolean =>
  Object.entries(fieldsOf(fieldsOf(fieldsOf(middleware['spec'])['headers'])['customRequestHeaders'])).some(
    ([name, value]) => name.toLowerCase() === OVERRIDE && (textOf(value) ?? '').startsWith(`${service}.${namespace}.`),
  );

export const MIDDLEWARE_ROW = warningRow(
  `a Middleware of the IngressRoute that names stable's Service in \`${OVERRIDE}\``,
  'warns: Linkerd may send the canary nothing',
);

export const middlewareReads = (target: Target): readonly ListRef[] =>
  routesOf(target).length === 0 ? [] : [listRef(MIDDLEWARE, target.namespace)];

export const findMiddlewares = (seen: ObjectCache, target: Target): readonly Finding[] => {
  const used = routesOf(target)
    .flatMap((ref) => objectIn(seen, ref) ?? [])
    .flatMap(middlewaresOf);
  if (used.length === 0) return [];
  return listIn(seen, listRef(MIDDLEWARE, target.namespace))
    .filter((one) => used.includes(one.metadata.name) && namesStable(one, target))
    .map(({ metadata: { name } }) =>
      finding(
        'linkerd-override-middleware',
        `Middleware ${target.namespace}/${name}`,
        `Middleware ${name} writes Service ${target.service} into \`${OVERRIDE}\` of each request. Where the proxy of Linkerd goes by it, the canary gets none`,
        'In a mesh, name its own route in place of the IngressRoute (docs/routers/README.md).',
      ),
    );
};
