import type { IngressBackend } from '../../kube/objects/built-in.ts';
import { pointerPart } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical, type Fields, fieldsOf, isFields, textOf } from '../../util/shape.ts';
import { type Json, ok, problem, type Result } from '../../util/units.ts';
import { type PathEntry, pathsOf, specOf } from '../base/ingress.ts';
import { DECODED, decodedFrom } from '../base/weighted/annotation.ts';
import type { Backend, Rule, Sides } from '../base/weighted/dialect.ts';
import { type Described, NONE_IF_ABSENT, readEntries, roleOf } from '../base/weighted/entries.ts';

/**
 * Annotations of the AWS Load Balancer Controller. Go reads their JSON with members in any case.
 * https://kubernetes-sigs.github.io/aws-load-balancer-controller/latest/guide/ingress/annotations/#actions
 * https://github.com/kubernetes-sigs/aws-load-balancer-controller/blob/main/pkg/ingress/config_types.go
 */
export const PREFIX = 'alb.ingress.kubernetes.io/';
export const ACTIONS = `${PREFIX}actions.`;
const USE_ANNOTATION = 'use-annotation';
/** The text is saved with the state of the rollout; five target groups need less than a tenth of this. */
const TEXT_LIMIT = 10_000;
const QUOTED_LIMIT = 100;

/** A backend of a path, or the default one. */
export interface Use {
  /** `spec.rules[0].http.paths[1]` */
  readonly text: string;
  readonly service: string;
  /** As the Ingress writes it; null: neither number nor name. */
  readonly port: number | string | null;
  /** Whether the port says that an annotation of the Service's name has the action. */
  readonly isAction: boolean;
  readonly signature: string;
  /** undefined: it is the default backend. */
  readonly path: PathEntry | undefined;
}

const useOf = (
  text: string,
  backend: IngressBackend | undefined,
  match: readonly unknown[],
  path?: PathEntry,
): readonly Use[] => {
  if (backend?.service === undefined) return [];
  const { name: service, port: { name, number } = {} } = backend.service;
  const signature = canonical([...match, service]);
  return [{ text, service, port: name ?? number ?? null, isAction: name === USE_ANNOTATION, signature, path }];
};

/** Begins the names of the actions that lead to a preview. */
export const PREVIEW = 'canary-rollout-preview-';

/** Every backend that the user gave an Ingress, in order. */
export const usesOf = (object: KubeObject): readonly Use[] =>
  [
    ...pathsOf(object).flatMap((one) =>
      useOf(one.text, one.fields.backend, [one.host, one.fields.path, one.fields.pathType], one),
    ),
    ...useOf('spec.defaultBackend', specOf(object).defaultBackend, []),
  ].filter(({ service }) => !service.startsWith(PREVIEW));

/** The names of the actions that the Ingress uses, each once. */
export const actionNames = (object: KubeObject): readonly string[] => [
  ...new Set(usesOf(object).flatMap(({ isAction, service }) => (isAction ? [service] : []))),
];

/** The member's own spelling. null: there is none. */
export const spellingOf = (fields: Fields, name: string): string | null =>
  Object.keys(fields).find((key) => key.toLowerCase() === name.toLowerCase()) ?? null;

export const memberOf = (fields: Fields, name: string): unknown => {
  const key = spellingOf(fields, name);
  return key === null ? undefined : fields[key];
};

/** Go takes the last of two spellings of a member for some, and both for others. */
const isSpeltTwice = (value: unknown): boolean => {
  if (Array.isArray(value)) return value.some(isSpeltTwice);
  if (!isFields(value)) return false;
  const keys = Object.keys(value).map((key) => key.toLowerCase());
  return new Set(keys).size < keys.length || Object.values(value).some(isSpeltTwice);
};

const SHORT = { serviceName: '', servicePort: '', targetGroupARN: '', targetGroupName: '', weight: '' };
const normalised = (entry: unknown): unknown =>
  isFields(entry)
    ? Object.fromEntries(
        Object.keys(SHORT).flatMap((name) => {
          const value = memberOf(entry, name);
          return value === undefined ? [] : [[name, value]];
        }),
      )
    : entry;

/** `app` of `arn:aws:elasticloadbalancing:…:targetgroup/app/73e2d6bc24d8a067`. */
const nameOfArn = (arn: string): string => arn.split('/')[1]?.slice(0, QUOTED_LIMIT) ?? 'a target group';

const describe =
  (namespace: string, sides: Sides) =>
  (entry: Fields): Described | null => {
    const { serviceName, servicePort, targetGroupARN, targetGroupName } = entry;
    const service = textOf(serviceName);
    const group = textOf(targetGroupARN) ?? textOf(targetGroupName);
    if (service === null && group === null) return null;
    return {
      role: roleOf(service === null ? null : { name: service, namespace }, sides),
      name: service ?? nameOfArn(group ?? ''),
      // `80` and `"80"` are the same port.
      pair: String(servicePort),
      key: canonical([service, group, servicePort === undefined ? null : String(servicePort)]),
      // The whole text is tested where it is written.
      identity: [],
    };
  };

/** The pointer prefix for operations on a decoded action, before it is serialised. */
export const pointerOf = (key: string): string => `${DECODED}/${pointerPart(key)}`;

const backendsIn = (
  forward: Fields,
  at: string,
  describeEntry: (entry: Fields) => Described | null,
): readonly Backend[] | null => {
  const name = spellingOf(forward, 'targetGroups');
  const list = name === null ? null : forward[name];
  if (name === null || !Array.isArray(list)) return null;
  const read = readEntries(list.map(normalised), `${at}/${pointerPart(name)}`, describeEntry, NONE_IF_ABSENT);
  return (
    read?.map((backend, index) => {
      const fields = fieldsOf(list[index]);
      return { ...backend, fields, weightAt: `${backend.at}/${pointerPart(spellingOf(fields, 'weight') ?? 'weight')}` };
    }) ?? null
  );
};

/** An action annotation's key and original text, for restoring it. */
export interface Form {
  readonly key: string;
  readonly text: string;
}

export const formOf = (form: Json): Form | null => {
  const { key, text } = fieldsOf(form);
  return typeof key === 'string' && typeof text === 'string' ? { key, text } : null;
};

/** The rule that an action is; null when it forwards to no list of target groups. The problem names the annotation. */
export const actionRule = (
  object: KubeObject,
  name: string,
  index: number,
  sides: Sides,
): Result<Rule | null, string> => {
  const key = `${ACTIONS}${name}`;
  const text = object.metadata.annotations?.[key];
  // Without it the controller answers 503, and other paths work.
  if (text === undefined) return ok(null);
  const title = `annotation actions.${name.slice(0, QUOTED_LIMIT)}`;
  if (text.length > TEXT_LIMIT) return problem(`${title} is longer than ${TEXT_LIMIT} characters`);
  const action = decodedFrom(object, key);
  if (action === null) return problem(`${title} is not a JSON object`);
  if (isSpeltTwice(action)) return problem(`${title} has a duplicate key that differs only in case`);
  const forwardKey = spellingOf(action, 'forwardConfig');
  if (memberOf(action, 'type') !== 'forward' || forwardKey === null) return ok(null);
  const namespace = object.metadata.namespace ?? sides.namespace;
  const at = `${pointerOf(key)}/${pointerPart(forwardKey)}`;
  const backends = backendsIn(fieldsOf(action[forwardKey]), at, describe(namespace, sides));
  if (backends === null)
    return problem(`${title}: forwardConfig.targetGroups is not a list of target groups with integer weights`);
  return ok({ index, text: title, signature: canonical(['action', name]), backends, form: { key, text } });
};
