import type { Json, KubeObject, RouteSpec, ServiceSpec, WorkloadSpec } from './objects.ts';
import { isEqualAsJson, isObject, viewSpec } from './objects.ts';
import type { ApiResource } from './resources.ts';
import { matchesSelector } from './selectors.ts';
import type { StatusCause } from './status.ts';
import { ApiError, buildBadRequestError, buildInvalidError } from './status.ts';

const INVALID_SUBDOMAIN_MESSAGE =
  "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')";
const INVALID_DNS_LABEL_MESSAGE =
  "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')";
const INVALID_LABEL_VALUE_MESSAGE =
  "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')";

const buildInvalidValueCause = (field: string, value: unknown, message: string): StatusCause => ({
  reason: 'FieldValueInvalid',
  message: `Invalid value: ${JSON.stringify(value)}: ${message}`,
  field,
});
const buildRequiredValueCause = (field: string, detail = ''): StatusCause => ({
  reason: 'FieldValueRequired',
  message: `Required value${detail === '' ? '' : `: ${detail}`}`,
  field,
});

const validateName = (resource: ApiResource, name: string): StatusCause[] => {
  if (name === '') return [buildRequiredValueCause('metadata.name', 'name or generateName is required')];
  const needsDnsLabel = resource.kind === 'Service' || resource.kind === 'Namespace';
  const pattern = needsDnsLabel
    ? /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/
    : /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/;
  const limit = needsDnsLabel ? 63 : 253;
  if (name.length > limit)
    return [buildInvalidValueCause('metadata.name', name, `must be no more than ${limit} bytes`)];
  return pattern.test(name)
    ? []
    : [
        buildInvalidValueCause(
          'metadata.name',
          name,
          needsDnsLabel ? INVALID_DNS_LABEL_MESSAGE : INVALID_SUBDOMAIN_MESSAGE,
        ),
      ];
};

const validateLabels = (labels: Readonly<Record<string, string>> | undefined, field: string): StatusCause[] =>
  Object.entries(labels ?? {}).flatMap(([key, value]) => {
    const name = key.slice(key.indexOf('/') + 1);
    if (name.length > 63) return [buildInvalidValueCause(field, key, 'name part must be no more than 63 characters')];
    if (value.length > 63) return [buildInvalidValueCause(field, value, 'must be no more than 63 characters')];
    return /^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$/.test(value)
      ? []
      : [buildInvalidValueCause(field, value, INVALID_LABEL_VALUE_MESSAGE)];
  });

const validateDeployment = (object: KubeObject): StatusCause[] => {
  const { replicas, selector, template } = viewSpec<Partial<WorkloadSpec>>(object);
  const labels = template?.metadata?.labels;
  const matches = selector !== undefined && matchesSelector(selector, labels);
  return [
    ...(replicas !== undefined && replicas < 0
      ? [buildInvalidValueCause('spec.replicas', replicas, 'must be greater than or equal to 0')]
      : []),
    ...(selector === undefined ? [buildRequiredValueCause('spec.selector')] : []),
    ...(matches
      ? []
      : [
          buildInvalidValueCause(
            'spec.template.metadata.labels',
            labels ?? {},
            '`selector` does not match template `labels`',
          ),
        ]),
    ...validateLabels(labels, 'spec.template.labels'),
    ...(template?.spec?.containers?.length ? [] : [buildRequiredValueCause('spec.template.spec.containers')]),
  ];
};

const validateJob = (object: KubeObject): StatusCause[] => {
  const { template } = viewSpec<Partial<WorkloadSpec>>(object);
  const podSpec: Json | undefined = template?.spec as unknown as Json | undefined;
  const policy = isObject(podSpec) ? podSpec['restartPolicy'] : undefined;
  return [
    ...(template?.spec?.containers?.length ? [] : [buildRequiredValueCause('spec.template.spec.containers')]),
    ...(policy === 'OnFailure' || policy === 'Never'
      ? []
      : [buildRequiredValueCause('spec.template.spec.restartPolicy', 'valid values: "OnFailure", "Never"')]),
  ];
};

const validateService = (object: KubeObject): StatusCause[] => {
  const ports = viewSpec<ServiceSpec>(object).ports ?? [];
  return ports.length < 2
    ? []
    : ports.flatMap(({ name }, index) =>
        name === undefined ? [buildRequiredValueCause(`spec.ports[${index}].name`)] : [],
      );
};

const validateRouteWeights = (object: KubeObject): StatusCause[] =>
  (viewSpec<RouteSpec>(object).rules ?? []).flatMap((rule, ruleIndex) =>
    (rule.backendRefs ?? []).flatMap(({ weight }, index) => {
      const field = `spec.rules[${ruleIndex}].backendRefs[${index}].weight`;
      if (typeof weight !== 'number') {
        const type = weight === null ? 'null' : typeof weight;
        return [
          {
            reason: 'FieldValueTypeInvalid',
            message: `Invalid value: "${type}": ${field} in body must be of type integer: "${type}"`,
            field,
          },
        ];
      }
      if (weight > 1_000_000)
        return [buildInvalidValueCause(field, weight, `${field} in body should be less than or equal to 1000000`)];
      return weight < 0
        ? [buildInvalidValueCause(field, weight, `${field} in body should be greater than or equal to 0`)]
        : [];
    }),
  );

const validateLease = (object: KubeObject): StatusCause[] => {
  const { leaseDurationSeconds: seconds } = viewSpec<{ leaseDurationSeconds?: number }>(object);
  return seconds !== undefined && seconds <= 0
    ? [buildInvalidValueCause('spec.leaseDurationSeconds', seconds, 'must be greater than 0')]
    : [];
};

interface KnativeTrafficTarget {
  readonly revisionName?: string;
  readonly latestRevision?: boolean;
  readonly percent?: number;
}

/** Validates `spec.traffic` like pkg/apis/serving/v1/route_validation.go of knative/serving. */
const validateKnativeTraffic = (object: KubeObject): StatusCause[] => {
  const { traffic = [] } = viewSpec<{ traffic?: readonly KnativeTrafficTarget[] }>(object);
  const sum = traffic.reduce((total, { percent = 0 }) => total + percent, 0);
  return [
    ...(sum === 100 ? [] : [buildInvalidValueCause('spec.traffic', sum, `Traffic targets sum to ${sum}, want 100`)]),
    ...traffic.flatMap(({ revisionName, latestRevision }, index) =>
      (revisionName !== undefined) === latestRevision
        ? [buildInvalidValueCause(`spec.traffic[${index}].latestRevision`, latestRevision, 'may not set revisionName')]
        : [],
    ),
  ];
};

const VALIDATORS_BY_KIND: Readonly<Record<string, (object: KubeObject) => StatusCause[]>> = {
  'Service serving.knative.dev': validateKnativeTraffic,
  Deployment: validateDeployment,
  Job: validateJob,
  Service: validateService,
  HTTPRoute: validateRouteWeights,
  GRPCRoute: validateRouteWeights,
  Lease: validateLease,
};

/** Throws a 422 that lists every validation error. `before` is null when the object is created. */
export const validateObject = (resource: ApiResource, object: KubeObject, before: KubeObject | null): void => {
  const { name, labels, uid } = object.metadata;
  const causes = [...validateName(resource, name ?? ''), ...validateLabels(labels, 'metadata.labels')];
  if (before !== null && uid !== undefined && uid !== before.metadata.uid)
    causes.push(buildInvalidValueCause('metadata.uid', uid, 'field is immutable'));
  if (causes.length === 0 || !resource.custom) {
    const qualifiedKind = `${resource.kind} ${resource.group}`;
    causes.push(
      ...(VALIDATORS_BY_KIND[qualifiedKind in VALIDATORS_BY_KIND ? qualifiedKind : resource.kind]?.(object) ?? []),
    );
  }
  if (before !== null && resource.kind === 'Deployment') {
    const selector = viewSpec<WorkloadSpec>(object).selector;
    if (!isEqualAsJson(selector, viewSpec<WorkloadSpec>(before).selector))
      causes.push(buildInvalidValueCause('spec.selector', selector, 'field is immutable'));
  }
  if (before !== null && resource.kind === 'Job') {
    const { template } = viewSpec<Partial<WorkloadSpec>>(object);
    if (!isEqualAsJson(template, viewSpec<Partial<WorkloadSpec>>(before).template))
      causes.push(buildInvalidValueCause('spec.template', template, 'field is immutable'));
  }
  if (causes.length > 0) throw buildInvalidError(resource, name ?? '', causes);
};

const listUnknownFields = (resource: ApiResource, object: KubeObject): string[] => {
  const top = Object.keys(object).filter((field) => !resource.topFields.includes(field));
  const { spec } = object;
  const specFields = resource.specFields;
  const inSpec =
    specFields === null || !isObject(spec) ? [] : Object.keys(spec).filter((field) => !specFields.includes(field));
  const rules = resource.plural.endsWith('routes') ? (viewSpec<RouteSpec>(object).rules ?? []) : [];
  const backendFields = ['group', 'kind', 'name', 'namespace', 'port', 'weight', 'filters'];
  const inBackends = rules.flatMap((rule, ruleIndex) =>
    (rule.backendRefs ?? []).flatMap((backend, index) =>
      Object.keys(backend)
        .filter((field) => !backendFields.includes(field))
        .map((field) => `spec.rules[${ruleIndex}].backendRefs[${index}].${field}`),
    ),
  );
  return [...top, ...inSpec.map((field) => `spec.${field}`), ...inBackends];
};

/**
 * Simulates strict field validation for the fields that a client is likely to get wrong. A patch gets 422, and a create
 * or update gets 400.
 */
export const rejectUnknownFields = (
  resource: ApiResource,
  object: KubeObject,
  verb: 'create' | 'update' | 'patch',
): void => {
  const unknown = listUnknownFields(resource, object).map((field) => `unknown field ${JSON.stringify(field)}`);
  if (unknown.length === 0) return;
  const message = `strict decoding error: ${unknown.join(', ')}`;
  const { kind } = resource;
  if (verb !== 'patch')
    throw buildBadRequestError(
      `${kind} in version "${object.apiVersion.split('/').at(-1)}" cannot be handled as a ${kind}: ${message}`,
    );
  const cause = {
    reason: 'FieldValueInvalid',
    message: `Invalid value: ${JSON.stringify(JSON.stringify(object))}: ${message}`,
    field: 'patch',
  };
  throw new ApiError({
    code: 422,
    reason: 'Invalid',
    message: ` "" is invalid: patch: ${cause.message}`,
    details: { causes: [cause] },
  });
};

/** Returns the object without its unknown fields, which the API server prunes. */
export const pruneUnknownFields = (resource: ApiResource, object: KubeObject): KubeObject => {
  const kept = Object.fromEntries(Object.entries(object).filter(([field]) => resource.topFields.includes(field)));
  const { spec } = object;
  const specFields = resource.specFields;
  const fields: Json | undefined =
    specFields === null || !isObject(spec)
      ? spec
      : Object.fromEntries(Object.entries(spec).filter(([field]) => specFields.includes(field)));
  return { ...kept, ...(fields !== undefined && { spec: fields }) } as KubeObject;
};
