import type { JsonObject } from './objects.ts';
import type { ApiResource } from './resources.ts';
import { formatQualifiedKind, formatQualifiedResource } from './resources.ts';

export interface StatusCause {
  readonly reason: string;
  readonly message: string;
  readonly field: string;
}

/** An error Status, worded as the real API server words it. `test/conformance/api-server.ts` compares the two. */
export interface FailureStatus {
  readonly code: number;
  readonly reason: string;
  readonly message: string;
  readonly details?: JsonObject;
}

export class ApiError extends Error {
  readonly failure: FailureStatus;
  constructor(failure: FailureStatus) {
    super(failure.message);
    this.failure = failure;
  }
}

const buildStatusDetails = ({ group, plural }: ApiResource, name: string): JsonObject => ({
  ...(name !== '' && { name }),
  ...(group !== '' && { group }),
  kind: plural,
});

export const buildNotFoundError = (resource: ApiResource, name: string): ApiError =>
  new ApiError({
    code: 404,
    reason: 'NotFound',
    message: `${formatQualifiedResource(resource)} "${name}" not found`,
    details: buildStatusDetails(resource, name),
  });

export const buildAlreadyExistsError = (resource: ApiResource, name: string): ApiError =>
  new ApiError({
    code: 409,
    reason: 'AlreadyExists',
    message: `${formatQualifiedResource(resource)} "${name}" already exists`,
    details: buildStatusDetails(resource, name),
  });

export const buildConflictError = (resource: ApiResource, name: string): ApiError =>
  new ApiError({
    code: 409,
    reason: 'Conflict',
    message: `Operation cannot be fulfilled on ${formatQualifiedResource(resource)} "${name}": the object has been modified; please apply your changes to the latest version and try again`,
    details: buildStatusDetails(resource, name),
  });

/**
 * Builds the 409 for a delete whose precondition fails. Its message names the kind, while other conflicts name the
 * resource.
 */
export const buildPreconditionError = (resource: ApiResource, name: string, mismatch: string, hint: string): ApiError =>
  new ApiError({
    code: 409,
    reason: 'Conflict',
    message: `Operation cannot be fulfilled on ${formatQualifiedKind(resource)} "${name}": ${mismatch}. ${hint}`,
    details: { name, ...(resource.group !== '' && { group: resource.group }), kind: resource.kind },
  });

export const buildInvalidError = (resource: ApiResource, name: string, causes: readonly StatusCause[]): ApiError => {
  const texts = causes.map(({ field, message }) => `${field}: ${message}`);
  return new ApiError({
    code: 422,
    reason: 'Invalid',
    message: `${formatQualifiedKind(resource)} "${name}" is invalid: ${texts.length === 1 ? texts[0] : `[${texts.join(', ')}]`}`,
    details: {
      ...(name !== '' && { name }),
      ...(resource.group !== '' && { group: resource.group }),
      kind: resource.kind,
      causes: causes.map((cause) => ({ ...cause })),
    },
  });
};

/** Builds the 422 for a JSON Patch that cannot be applied, including one with a failed `test`. */
export const buildPatchRejectedError = (): ApiError =>
  new ApiError({
    code: 422,
    reason: 'Invalid',
    message: 'the server rejected our request due to an error in our request',
    details: {},
  });

export const buildBadRequestError = (message: string): ApiError =>
  new ApiError({ code: 400, reason: 'BadRequest', message });

export const buildUnauthorizedError = (): ApiError =>
  new ApiError({ code: 401, reason: 'Unauthorized', message: 'Unauthorized' });

export const buildUnknownResourceError = (): ApiError =>
  new ApiError({
    code: 404,
    reason: 'NotFound',
    message: 'the server could not find the requested resource',
    details: {},
  });

export const buildExpiredStatus = (from: string, oldest: number): FailureStatus => ({
  code: 410,
  reason: 'Expired',
  message: `too old resource version: ${from} (${oldest})`,
});

export const buildForbiddenError = (
  user: string,
  verb: string,
  resource: { readonly group: string; readonly plural: string; readonly subresource: string },
  name: string,
  namespace: string,
): ApiError => {
  const { group, plural, subresource } = resource;
  const resourcePath = subresource === '' ? plural : `${plural}/${subresource}`;
  const subject = group === '' ? plural : `${plural}.${group}`;
  const scope = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`;
  return new ApiError({
    code: 403,
    reason: 'Forbidden',
    message: `${subject}${name === '' ? '' : ` "${name}"`} is forbidden: User "${user}" cannot ${verb} resource "${resourcePath}" in API group "${group}" ${scope}`,
    details: { ...(name !== '' && { name }), ...(group !== '' && { group }), kind: plural },
  });
};

export const toStatusBody = ({ code, reason, message, details }: FailureStatus): JsonObject => ({
  kind: 'Status',
  apiVersion: 'v1',
  metadata: {},
  status: 'Failure',
  message,
  reason,
  ...(details !== undefined && { details }),
  code,
});
