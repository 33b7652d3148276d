// Writes description.json, the part of @octokit/openapi that the mock GitHub implements. That package has 385 MB, so it
// is installed only for this:
//
//    npm install --no-save @octokit/openapi@23.0.2 && npx node test/sandbox/github/describe.ts
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { GITHUB_API_ROUTES } from './routes.ts';

type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };
type Path = readonly string[];
type Tree = Map<string, Tree | Json>;

const readFullDescription = (): Json => {
  const file = createRequire(import.meta.url).resolve('@octokit/openapi/generated/api.github.com.json');
  return JSON.parse(readFileSync(file, 'utf8')) as Json;
};

const getAtPath = (document: Json, path: Path): Json =>
  path.reduce<Json>((value, key) => (value as Readonly<Record<string, Json>>)[key] ?? null, document);

const setAtPath = (tree: Tree, [key = '', ...rest]: Path, value: Json): void => {
  if (rest.length === 0) {
    tree.set(key, value);
    return;
  }
  const branch = tree.get(key) ?? new Map<string, Tree | Json>();
  tree.set(key, branch);
  setAtPath(branch as Tree, rest, value);
};

const toPlainObject = (tree: Tree | Json): unknown =>
  tree instanceof Map ? Object.fromEntries([...tree].map(([key, value]) => [key, toPlainObject(value)])) : tree;

const listReferences = (value: Json): string[] => {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    key === '$ref' && typeof inner === 'string' ? [inner] : listReferences(inner),
  );
};

/** Extracts the operations that the mock implements, and everything that they reference. */
const extractUsedOperations = (): unknown => {
  const document = readFullDescription();
  const tree: Tree = new Map();
  const pendingPaths: Path[] = GITHUB_API_ROUTES.map(([method, template]) => ['paths', template, method.toLowerCase()]);
  const visitedPaths = new Set<string>();
  for (let path = pendingPaths.pop(); path !== undefined; path = pendingPaths.pop()) {
    const name = path.join('\n');
    if (visitedPaths.has(name)) continue;
    visitedPaths.add(name);
    const value = getAtPath(document, path);
    setAtPath(tree, path, value);
    pendingPaths.push(...listReferences(value).map((reference) => reference.replace('#/', '').split('/')));
  }
  return toPlainObject(tree);
};

/** Ajv accepts `nullable` only together with `type`, but the schema of a commit's author combines it with `oneOf`. */
const rewriteNullableSchema = (_key: string, value: Json): unknown => {
  const { nullable, oneOf, ...rest } = (value ?? {}) as Readonly<Record<string, Json>>;
  return nullable === true && Array.isArray(oneOf) && !('type' in rest)
    ? { ...rest, oneOf: [...oneOf, { type: 'null' }] }
    : value;
};

const description = JSON.stringify(extractUsedOperations(), rewriteNullableSchema);
writeFileSync(join(import.meta.dirname, 'description.json'), `${description}\n`);
