import type { Identity } from './access.ts';
import { isAllowedByRbac } from './access.ts';
import { admitPod } from './admission.ts';
import { withServerDefaults } from './defaults.ts';
import type { Json, JsonObject, KubeObject, WorkloadSpec } from './objects.ts';
import { asJson, isObject, viewSpec, viewStatus } from './objects.ts';
import { applySandboxJsonPatch, applySandboxMergePatch } from './patch.ts';
import type { RequestTarget } from './requests.ts';
import { parseJsonBody } from './requests.ts';
import type { ApiResource } from './resources.ts';
import { findResourceByPlural } from './resources.ts';
import { parseFieldSelector, parseLabelSelector } from './selectors.ts';
import { ApiError, buildBadRequestError, buildConflictError, buildNotFoundError } from './status.ts';
import type { ObjectStore, StoreDeleteOptions, WriteOptions } from './store.ts';
import {
  createStoredObject,
  deleteStoredObject,
  findStoredObject,
  getStoredObject,
  listStoredObjects,
  updateStoredObject,
} from './store.ts';
import { pruneUnknownFields, rejectUnknownFields, validateObject } from './validate.ts';

export interface HandlerResponse {
  readonly code: number;
  readonly body: JsonObject;
}

export interface ObjectWriteRequest {
  readonly store: ObjectStore;
  readonly resource: ApiResource;
  readonly target: RequestTarget;
  readonly contentType: string;
  readonly text: string;
  readonly userAgent: string;
}

/** Returns the object under the requested API version. The copy is shallow, so it must be serialised at once. */
export const toResponseObject = (object: KubeObject, apiVersion: string): JsonObject =>
  ({ ...object, apiVersion }) as unknown as JsonObject;

const parseWriteOptions = ({ target, userAgent }: ObjectWriteRequest): WriteOptions & { readonly strict: boolean } => {
  const dryRun = target.query.getAll('dryRun').filter((value) => value !== '');
  if (dryRun.some((value) => value !== 'All')) {
    const message = `Unsupported value: ${JSON.stringify(dryRun)}: supported values: "All"`;
    const kind = `${target.verb[0]?.toUpperCase()}${target.verb.slice(1)}Options`;
    throw new ApiError({
      code: 422,
      reason: 'Invalid',
      message: `${kind}.meta.k8s.io "" is invalid: dryRun: ${message}`,
      details: { group: 'meta.k8s.io', kind, causes: [{ reason: 'FieldValueNotSupported', message, field: 'dryRun' }] },
    });
  }
  return {
    dryRun: dryRun.length > 0,
    manager: target.query.get('fieldManager') ?? userAgent.split('/')[0] ?? 'unknown',
    strict: target.query.get('fieldValidation') === 'Strict',
    statusOnly: target.subresource === 'status',
  };
};

const parseRequestObject = (body: Json, { resource, target }: ObjectWriteRequest): KubeObject => {
  if (!isObject(body)) throw buildBadRequestError(`the body is not a ${resource.kind}`);
  if (resource.custom && body['kind'] === undefined)
    throw buildBadRequestError(
      `the object provided is unrecognized (must be of type ${resource.kind}): Object 'Kind' is missing in '${JSON.stringify(body)}'`,
    );
  if (body['kind'] !== undefined && body['kind'] !== resource.kind)
    throw buildBadRequestError(
      `${String(body['kind'])} in version "${target.apiVersion}" cannot be handled as a ${resource.kind}`,
    );
  if (body['apiVersion'] !== undefined && body['apiVersion'] !== target.apiVersion)
    throw buildBadRequestError(
      `the API version in the data (${String(body['apiVersion'])}) does not match the expected API version (${target.apiVersion})`,
    );
  const metadata = isObject(body['metadata']) ? body['metadata'] : {};
  const { namespace } = target;
  if (metadata['namespace'] !== undefined && metadata['namespace'] !== namespace)
    throw buildBadRequestError('the namespace of the provided object does not match the namespace sent on the request');
  return {
    ...body,
    apiVersion: target.apiVersion,
    kind: resource.kind,
    metadata: { ...metadata, ...(namespace !== '' && { namespace }) },
  } as unknown as KubeObject;
};

const NAME_SUFFIX_ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';
export const generateNameSuffix = (): string =>
  Array.from({ length: 5 }, () => NAME_SUFFIX_ALPHABET[Math.floor(Math.random() * NAME_SUFFIX_ALPHABET.length)]).join(
    '',
  );

const withGeneratedName = (object: KubeObject): KubeObject => {
  const { name, generateName } = object.metadata;
  if (name || !generateName) return { ...object, metadata: { ...object.metadata, name: name ?? '' } };
  return { ...object, metadata: { ...object.metadata, name: `${generateName.slice(0, 58)}${generateNameSuffix()}` } };
};

const pruneAndDefaultObject = (
  request: ObjectWriteRequest,
  object: KubeObject,
  verb: 'create' | 'update' | 'patch',
  strict: boolean,
): KubeObject => {
  if (strict) rejectUnknownFields(request.resource, object, verb);
  const defaulted = withServerDefaults(pruneUnknownFields(request.resource, object));
  return [...request.store.webhooks].reduce((admitted, webhook) => webhook(admitted), defaulted);
};

export const handleCreate = (request: ObjectWriteRequest): HandlerResponse => {
  const { store, resource, target } = request;
  const options = parseWriteOptions(request);
  const requestObject = parseRequestObject(parseJsonBody(request.text, 'error decoding body'), request);
  const object = pruneAndDefaultObject(request, withGeneratedName(requestObject), 'create', options.strict);
  const namespaces = findResourceByPlural('', 'namespaces');
  if (resource.namespaced && namespaces && !findStoredObject(store, namespaces, '', target.namespace))
    throw buildNotFoundError(namespaces, target.namespace);
  validateObject(resource, object, null);
  if (resource.kind === 'Pod') admitPod(store, object);
  const { status: _ignored, ...withoutStatus } = object;
  const stored = resource.status && resource.custom ? (withoutStatus as KubeObject) : object;
  return { code: 201, body: toResponseObject(createStoredObject(store, resource, stored, options), target.apiVersion) };
};

const replaceObject = (
  request: ObjectWriteRequest,
  desired: KubeObject,
  before: KubeObject,
  verb: 'update' | 'patch',
): HandlerResponse => {
  const { store, resource, target } = request;
  const options = parseWriteOptions(request);
  if (desired.metadata.name !== target.name)
    throw buildBadRequestError(
      `the name of the object (${desired.metadata.name}) does not match the name on the URL (${target.name})`,
    );
  const { resourceVersion } = desired.metadata;
  if (resourceVersion !== undefined && resourceVersion !== before.metadata.resourceVersion)
    throw buildConflictError(resource, target.name);
  const object = pruneAndDefaultObject(request, desired, verb, options.strict);
  if (!options.statusOnly) validateObject(resource, object, before);
  return {
    code: 200,
    body: toResponseObject(updateStoredObject(store, resource, before, object, options), target.apiVersion),
  };
};

export const handleUpdate = (request: ObjectWriteRequest): HandlerResponse => {
  const { store, resource, target } = request;
  const desired = parseRequestObject(parseJsonBody(request.text, 'error decoding body'), request);
  if (desired.metadata.name !== target.name)
    throw buildBadRequestError(
      `the name of the object (${desired.metadata.name}) does not match the name on the URL (${target.name})`,
    );
  return replaceObject(request, desired, getStoredObject(store, resource, target.namespace, target.name), 'update');
};

const selectPatchFunction = (contentType: string): ((document: Json, patch: Json) => Json) => {
  switch (contentType.split(';')[0]?.trim()) {
    case 'application/json-patch+json':
      return applySandboxJsonPatch;
    case 'application/merge-patch+json':
      return applySandboxMergePatch;
    default:
      throw new ApiError({
        code: 415,
        reason: 'UnsupportedMediaType',
        message: '415: Unsupported Media Type',
        details: {},
      });
  }
};

export const handlePatch = (request: ObjectWriteRequest): HandlerResponse => {
  const { store, resource, target } = request;
  const applyPatch = selectPatchFunction(request.contentType);
  const before = getStoredObject(store, resource, target.namespace, target.name);
  const patch = parseJsonBody(request.text, 'error decoding patch');
  if (target.subresource === 'scale') return patchScale(request, before, applyPatch, patch);
  const patched = applyPatch(asJson(toResponseObject(before, target.apiVersion)), patch);
  if (!isObject(patched)) throw buildBadRequestError('the patch leaves no object');
  return replaceObject(request, patched as unknown as KubeObject, before, 'patch');
};

const buildScaleSubresource = (object: KubeObject): JsonObject => {
  const { name, namespace = '', uid = '', resourceVersion = '', creationTimestamp = '' } = object.metadata;
  const { replicas = 1, selector } = viewSpec<WorkloadSpec>(object);
  const labels = Object.entries(selector.matchLabels ?? {}).map(([key, value]) => `${key}=${value}`);
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
    spec: { replicas },
    status: { replicas: viewStatus<{ replicas: number }>(object).replicas ?? 0, selector: labels.join(',') },
  };
};

const patchScale = (
  request: ObjectWriteRequest,
  before: KubeObject,
  applyPatch: (document: Json, patch: Json) => Json,
  patch: Json,
): HandlerResponse => {
  const scale = applyPatch(buildScaleSubresource(before), patch);
  const spec = isObject(scale) && isObject(scale['spec']) ? scale['spec'] : {};
  const desired = {
    ...before,
    spec: { ...(isObject(before.spec) ? before.spec : {}), replicas: spec['replicas'] ?? 0 },
  };
  validateObject(request.resource, desired, before);
  return {
    code: 200,
    body: buildScaleSubresource(
      updateStoredObject(request.store, request.resource, before, desired, parseWriteOptions(request)),
    ),
  };
};

/**
 * Reads DeleteOptions from the body, or from the query if the body is empty. With a body, `dryRun` in the query is
 * ignored.
 */
const parseDeleteOptions = (request: ObjectWriteRequest): StoreDeleteOptions => {
  const { target, text } = request;
  if (text.trim() === '') {
    const policy = target.query.get('propagationPolicy');
    return {
      dryRun: parseWriteOptions(request).dryRun ?? false,
      ...(policy !== null && { propagationPolicy: policy }),
    };
  }
  const body = parseJsonBody(text, 'error decoding body');
  const options = isObject(body) ? body : {};
  const { uid, resourceVersion } = isObject(options['preconditions']) ? options['preconditions'] : {};
  const { propagationPolicy, gracePeriodSeconds } = options;
  return {
    dryRun: Array.isArray(options['dryRun']) && options['dryRun'].includes('All'),
    ...(typeof uid === 'string' && { uid }),
    ...(typeof resourceVersion === 'string' && { resourceVersion }),
    ...(typeof propagationPolicy === 'string' && { propagationPolicy }),
    ...(typeof gracePeriodSeconds === 'number' && { gracePeriodSeconds }),
  };
};

export const handleDelete = (request: ObjectWriteRequest): HandlerResponse => {
  const { store, resource, target } = request;
  const object = getStoredObject(store, resource, target.namespace, target.name);
  const removed = deleteStoredObject(store, resource, object, parseDeleteOptions(request));
  if (!removed.gone || resource.returnsDeleted)
    return { code: 200, body: toResponseObject(removed.object, target.apiVersion) };
  const { group, plural: kind } = resource;
  const details = { name: target.name, ...(group !== '' && { group }), kind, uid: object.metadata.uid ?? '' };
  return { code: 200, body: { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', details } };
};

export const handleGet = (store: ObjectStore, resource: ApiResource, target: RequestTarget): HandlerResponse => {
  const object = getStoredObject(store, resource, target.namespace, target.name);
  if (target.subresource === 'scale') return { code: 200, body: buildScaleSubresource(object) };
  return { code: 200, body: toResponseObject(object, target.apiVersion) };
};

/** Builds the filter for a list or watch request from its label and field selectors. */
export const buildSelectorFilter = (target: RequestTarget): ((object: KubeObject) => boolean) => {
  const byLabel = parseLabelSelector(target.query.get('labelSelector') ?? '');
  const byField = parseFieldSelector(target.query.get('fieldSelector') ?? '', target.plural);
  return (object) => byLabel(object.metadata.labels ?? {}) && byField(object);
};

/**
 * Returns a page of up to `limit` items. As in the real API, only the items of a custom resource include their kind.
 */
export const handleList = (store: ObjectStore, resource: ApiResource, target: RequestTarget): HandlerResponse => {
  const items = listStoredObjects(store, resource, target.namespace).filter(buildSelectorFilter(target));
  const limit = Number(target.query.get('limit') ?? '0') || items.length;
  const start = Number(target.query.get('continue') ?? '0');
  const page = items.slice(start, start + limit);
  const hasMore = start + limit < items.length;
  const toListItem = (object: KubeObject): JsonObject => {
    const { apiVersion, kind, ...rest } = toResponseObject(object, target.apiVersion);
    return resource.custom ? { apiVersion: apiVersion ?? '', kind: kind ?? '', ...rest } : rest;
  };
  const metadata = {
    resourceVersion: String(store.counter.revision),
    ...(hasMore && { continue: String(start + limit), remainingItemCount: items.length - start - limit }),
  };
  const body = { kind: `${resource.kind}List`, apiVersion: target.apiVersion, metadata, items: page.map(toListItem) };
  return { code: 200, body };
};

export const handleAccessReview = (identity: Identity, body: Json): HandlerResponse => {
  const spec = isObject(body) && isObject(body['spec']) ? body['spec'] : {};
  const attributes = isObject(spec['resourceAttributes']) ? spec['resourceAttributes'] : {};
  const readAttribute = (key: string): string => (typeof attributes[key] === 'string' ? attributes[key] : '');
  const subresource = readAttribute('subresource');
  const allowed = isAllowedByRbac(identity, {
    verb: readAttribute('verb'),
    group: readAttribute('group'),
    resource: subresource === '' ? readAttribute('resource') : `${readAttribute('resource')}/${subresource}`,
    name: readAttribute('name'),
    namespace: readAttribute('namespace'),
  });
  const apiVersion = 'authorization.k8s.io/v1';
  const review = { kind: 'SelfSubjectAccessReview', apiVersion, metadata: {}, spec, status: { allowed } };
  return { code: 201, body: review };
};
