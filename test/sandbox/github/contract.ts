import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv } from 'ajv';
import formats from 'ajv-formats';

interface Content {
  readonly content?: Readonly<
    Record<
      string,
      {
        readonly schema?: object;
        readonly examples?: Readonly<Record<string, { readonly $ref?: string; readonly value?: unknown }>>;
      }
    >
  >;
  readonly $ref?: string;
}

interface Operation {
  readonly requestBody?: Content;
  readonly responses: Readonly<Record<string, Content>>;
}

interface OpenApiDescription {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: {
    readonly examples: Readonly<Record<string, { readonly value: unknown }>>;
    readonly responses: Readonly<Record<string, Content>>;
  };
}

/** Validates requests and responses against GitHub's OpenAPI description. */
export interface GitHubApiContract {
  /** Lists the schema violations of a request body. The list is empty if the body is valid. */
  readonly request: (template: string, method: string, body: unknown) => string[];
  readonly answer: (template: string, method: string, code: number, body: unknown) => string[];
  /**
   * Returns the OpenAPI example of the operation's first response. If the example is a list, returns its first item.
   */
  readonly example: (template: string, method: string) => Record<string, unknown>;
}

// Reads only an excerpt. The full description is 13 MB, and reading it blocked the process's other servers for seconds.
const readOpenApiDescription = (): OpenApiDescription =>
  JSON.parse(readFileSync(join(import.meta.dirname, 'description.json'), 'utf8')) as OpenApiDescription;

const toJsonPointer = (parts: readonly string[]): string =>
  parts.map((part) => encodeURIComponent(part.replaceAll('~', '~0').replaceAll('/', '~1'))).join('/');

const getJsonSchema = (content: Content | undefined): object | undefined =>
  content?.content?.['application/json']?.schema;

const listSchemaViolations = (ajv: Ajv, path: readonly string[], body: unknown, label: string): string[] => {
  const validate = ajv.getSchema(`github#/${toJsonPointer(path)}`);
  if (validate === undefined) return [`${label}: no schema at ${path.join('/')}`];
  if (validate(body)) return [];
  return (validate.errors ?? []).map(({ instancePath, message }) => `${label}${instancePath}: ${message}`);
};

/** Loads the OpenAPI description. The mock GitHub calls this on its first request. */
export const loadGitHubApiContract = (): GitHubApiContract => {
  const description = readOpenApiDescription();
  const ajv = new Ajv({ strict: false, allErrors: true, logger: false });
  formats.default(ajv);
  ajv.addSchema(description, 'github');
  const findOperation = (template: string, method: string): Operation | undefined =>
    description.paths[template]?.[method.toLowerCase()];
  const schemaPath = ['content', 'application/json', 'schema'];
  return {
    request: (template, method, body) => {
      const operation = findOperation(template, method);
      if (operation === undefined) return [`${method} ${template} is not in GitHub's OpenAPI description`];
      if (getJsonSchema(operation.requestBody) === undefined)
        return body === null ? [] : [`${method} ${template} takes no body`];
      return listSchemaViolations(
        ajv,
        ['paths', template, method.toLowerCase(), 'requestBody', ...schemaPath],
        body,
        `${method} ${template} request`,
      );
    },
    answer: (template, method, code, body) => {
      const response = findOperation(template, method)?.responses[String(code)];
      // GitHub can return 403, 404 or 422 for any operation, even where its description does not list them.
      if (response === undefined && [403, 404, 422].includes(code)) return [];
      if (response === undefined)
        return [`${method} ${template}: status ${code} is not in GitHub's OpenAPI description`];
      const sharedResponseName = response.$ref?.split('/').at(-1);
      const path =
        sharedResponseName === undefined
          ? ['paths', template, method.toLowerCase(), 'responses', String(code)]
          : ['components', 'responses', sharedResponseName];
      return listSchemaViolations(ajv, [...path, ...schemaPath], body, `${method} ${template} ${code}`);
    },
    example: (template, method) => {
      const [firstResponse] = Object.values(findOperation(template, method)?.responses ?? {});
      const [firstExample] = Object.values(firstResponse?.content?.['application/json']?.examples ?? {});
      const name = firstExample?.$ref?.split('/').at(-1);
      const value = name === undefined ? firstExample?.value : description.components.examples[name]?.value;
      return structuredClone(Array.isArray(value) ? value[0] : value) as Record<string, unknown>;
    },
  };
};
