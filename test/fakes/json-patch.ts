import fastJsonPatch from 'fast-json-patch';

type PatchOperation = { readonly op?: unknown; readonly path?: unknown; readonly value?: unknown };

const isAbsenceTest = ({ op, value }: PatchOperation): boolean => op === 'test' && value === null;

/** Returns the parent of the member that a JSON Pointer names, or undefined if that parent does not exist. */
const findPointerParent = (document: object, path: string): unknown =>
  path
    .split('/')
    .slice(1, -1)
    .map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'))
    .reduce<unknown>((value, part) => Object(value)[part], document);

const getLastPointerKey = (path: string): string =>
  (path.split('/').at(-1) ?? '').replaceAll('~1', '/').replaceAll('~0', '~');

const isMemberAbsent = (document: object, path: string): boolean => {
  const parent = findPointerParent(document, path);
  return (
    typeof parent === 'object' && parent !== null && (Reflect.get(parent, getLastPointerKey(path)) ?? null) === null
  );
};

const formatValueAtPointer = (document: object, path: string): string =>
  JSON.stringify(Object(findPointerParent(document, path))[getLastPointerKey(path)]) ?? 'nothing';

/** Builds an error that names the failed patch operation, which the real API server does not report. */
const buildPatchError = (document: object, { op, path, value }: PatchOperation): Error => {
  const actualValue = formatValueAtPointer(document, String(path));
  return new Error(
    op === 'test'
      ? `the test of ${path} does not hold: there is ${actualValue}, and not ${JSON.stringify(value)}`
      : `${op} has no place at ${path}: there is ${actualValue}`,
  );
};

const applyPatchOperation = <Document extends object>(document: Document, operation: PatchOperation): Document => {
  try {
    return fastJsonPatch.applyPatch(document, [operation] as never, true).newDocument;
  } catch {
    throw buildPatchError(document, operation);
  }
};

/**
 * Applies a JSON Patch as the API server does, and throws if the server would reject it. Unlike in RFC 6902, a `test`
 * for null passes if the member is missing, but not if its parent is (test/conformance/api-writes.ts).
 */
export const applyJsonPatchLikeApiServer = <Document extends object>(document: Document, body: unknown): Document => {
  const operations: readonly PatchOperation[] = Array.isArray(body) ? structuredClone(body) : [];
  return operations.reduce<Document>((current, operation) => {
    if (!isAbsenceTest(operation)) return applyPatchOperation(current, operation);
    if (isMemberAbsent(current, String(operation.path))) return current;
    throw buildPatchError(current, operation);
  }, structuredClone(document));
};
