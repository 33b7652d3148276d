// Generates YAML scalars in every style, with a bias towards text that looks like another type.
import type { Dice } from './dice.ts';

const WORDS = [
  'web',
  'serve',
  '--root',
  '/srv/app',
  'a b',
  'shop/web:1.2',
  'http://db:5432/x',
  'é',
  '日本',
  '🚀',
  'a#b',
  "it's",
  '$(HOME)',
  '100m',
  '1Gi',
];
const TYPE_LOOKALIKES =
  `. .. - + e1 E5 e123456 12e4567 1e3 1E+3 1e-400 .5 -.5 5. ._5 .5_0 .e1 1_000 1__0 _1 1_ 0 -0 +0 -0.0 00 08 09.5 0644 0o644 0O7 0o8
  0x1F 0X1f -0x1 0x 0x_f 0b11 0B1 -0b1 0b-1 0b2 1:30 190:20:30.15 2026-01-01 2026-1-1T1:2:3Z 2026-01-01T00:00:00.5+01:00 1.10 1.2.3 y Y n N yes
  Yes YES yEs no on On OFF oFF true True tRUE null Null NULL nULL ~ = << NaN Infinity inf .iNF 9007199254740991 -9007199254740992 10000000000000000
  18446744073709551615 18446744073709551616 123456789012345678901234567890 1e21 1e20 0.1 0.000001 1e-7 __proto__ constructor`.split(
    /\s+/,
  );
/**
 * kubectl rejects some of these scalars, and the action's reader rejects the integers. They are picked rarely, because
 * one invalidates a whole file.
 */
const HAZARDOUS_SCALARS = [
  '.inf',
  '-.Inf',
  '.nan',
  '9007199254740993',
  '9223372036854775807',
  '-9223372036854775808',
  'a:',
  '?a',
  ':a',
  'a?b',
  'a\u2028b',
  '@a',
  '%a',
];
const ESCAPES = [
  '\\n',
  '\\t',
  '\\"',
  "\\'",
  '\\\\',
  '\\ ',
  '\\0',
  '\\e',
  '\\_',
  '\\N',
  '\\L',
  '\\x41',
  '\\xe9',
  '\\u00e9',
  '\\U0001F680',
  '\\\t',
];
const TAGGED_SCALARS = [
  '!!str 1',
  '!!str',
  '!!int "7"',
  '!!float 1',
  '!!bool "yes"',
  '!!null ~',
  '! 12',
  '!vault 12',
  '!!binary aGk=',
  '!!binary 4oI=',
  '!!binary "w6nw\\nn5qA"',
  '!!binary /+7vv70=',
  '!!timestamp 2026-01-01',
  '!<tag:yaml.org,2002:str> 1',
  '!!map 1',
];

export const buildIndent = (count: number): string => ' '.repeat(Math.max(0, count));

export const generateScalarWord = (dice: Dice): string => {
  if (dice.chance(0.005)) return dice.pick(HAZARDOUS_SCALARS);
  if (dice.chance(0.1)) return dice.repeat(7, 7, () => dice.pick([...'0123456789abcdeee0'])).join('');
  if (dice.chance(0.15)) return dice.repeat(1, 6, () => dice.pick([...'00112789._+-eExob'])).join('');
  return dice.pick(dice.chance(0.5) ? WORDS : TYPE_LOOKALIKES);
};

const generateLineBreak = (dice: Dice, indent: number): string =>
  `${dice.pick(['', '', ' ', '\t'])}\n${dice.pick(['', '', '', '\n', '  \n\n'])}${buildIndent(indent)}`;

const generateQuotedScalar = (dice: Dice, indent: number): string => {
  const quote = dice.pick(['"', "'"]);
  const parts = dice.repeat(0, 4, () => {
    if (dice.chance(0.15)) return generateLineBreak(dice, dice.between(0, indent + 3));
    if (dice.chance(0.2)) return dice.pick([' ', ': ', ' #', '[', '}', ', ', '\t', '\u00a0', '\ufeff']);
    if (quote === '"' && dice.chance(0.25)) return dice.pick([...ESCAPES, `\\\n${buildIndent(indent)}`]);
    return quote === '"' ? generateScalarWord(dice) : generateScalarWord(dice).replaceAll("'", "''");
  });
  return `${quote}${parts.join('')}${quote}`;
};

/** `indent` is the column of the enclosing map or list. */
export const generateInlineScalar = (dice: Dice, indent: number): string => {
  if (dice.chance(0.3)) return generateQuotedScalar(dice, indent);
  if (dice.chance(0.06)) return dice.pick(TAGGED_SCALARS);
  if (dice.chance(0.06))
    return `${dice.pick(WORDS)}${generateLineBreak(dice, indent + dice.between(1, 3))}${generateScalarWord(dice)}`;
  const word = generateScalarWord(dice);
  return word === '-' && dice.chance(0.8) ? '"-"' : word;
};

export const generateBlockScalar = (dice: Dice, indent: number): string => {
  const step = dice.between(1, 4);
  const isExplicit = dice.chance(0.25);
  const indicators = [dice.pick(['', '', '-', '+']), isExplicit ? String(step) : ''];
  if (dice.chance(0.5)) indicators.reverse();
  const lines = dice.repeat(0, 5, (index) => {
    const extra = (index > 0 || isExplicit) && dice.chance(0.3) ? dice.pick([' ', '  ', '\t']) : '';
    if (dice.chance(0.25)) return buildIndent(dice.between(0, indent + step + extra.length));
    return (
      buildIndent(indent + step) +
      extra +
      dice.pick([generateScalarWord(dice), '# text', 'a: "b', '- [', '---', 'end '])
    );
  });
  return [dice.pick(['|', '>']) + indicators.join('') + dice.pick(['', '', ' # why', '#why', ' ']), ...lines].join(
    '\n',
  );
};
