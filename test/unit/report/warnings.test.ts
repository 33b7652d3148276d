import { describe, expect, test } from 'vitest';
import { buildWarningsSection } from '../../../src/report/details.ts';

const shown = (warning: string): string => JSON.stringify(buildWarningsSection([warning]));

describe('a warning in a report', () => {
  test('has what is to be pasted in a fence below its sentence', () => {
    const text = shown('Argo CD owns <b>. Add:\n# a note\napiVersion: a/v1\nkind: A\nmetadata:\n  name: "```"');

    expect(text).toContain(JSON.stringify('⚠️ Argo CD owns &#60;b&#62;. Add:').slice(1, -1));
    expect(text).toContain(
      JSON.stringify('````yaml\n# a note\napiVersion: a/v1\nkind: A\nmetadata:\n  name: "```"\n````').slice(1, -1),
    );
  });

  test.each(['image: |\n  app=app:2\n  migrate=app:2', 'kubectl get pods\nkubectl get services'])(
    'keeps the lines of an input or of commands: %j',
    (lines) => {
      expect(shown(`Write:\n${lines}`)).toContain(JSON.stringify(`\`\`\`\n${lines}\n\`\`\``).slice(1, -1));
    },
  );

  test('fences the further lines of a message of another system too, so that they are no markup', () => {
    expect(buildWarningsSection(['the API server said\n# Headline'])?.body).toBe(
      '⚠️ the API server said\n\n```\n# Headline\n```',
    );
  });
});
