/** An oxlint plugin with the rules that oxlint lacks. oxlint.config.ts loads it. */
import type { RuleTester } from 'oxlint/plugins-dev';
import * as rules from '../../packages/journal-state/src/parse/rules.ts';

type Rule = Parameters<RuleTester['run']>[1];
type Visitor = ReturnType<NonNullable<Rule['create']>>;

/** Works like ESLint's rule of the same name. Each option is an AST selector with its message. */
const noRestrictedSyntax: Rule = {
  meta: { schema: false },
  create(context) {
    const visitor: Visitor = {};
    for (const option of context.options) {
      const { selector, message } = option as { selector: string; message: string };
      visitor[selector] = (node) => context.report({ node, message });
    }
    return visitor;
  },
};

const noEnum: Rule = {
  create(context): Visitor {
    // Without a visitor, oxlint does not copy the file's syntax tree to JavaScript.
    if (!/\benum\b/u.test(context.sourceCode.text)) return {};
    return {
      TSEnumDeclaration: (node) => context.report({ node, message: 'Use a union of string literals.' }),
    };
  },
};

const OLDEST = rules.OLDEST_RELEASE.level;
const OLD_CONSTANTS = Object.entries(rules).flatMap(([name, value]) =>
  typeof value === 'number' && value <= OLDEST && name !== 'RULES_NEWEST' ? name : [],
);
/** Matches the text of an expression that ends with the name of a level, such as `poll.level ?? 0` or `featureLevel()`. */
const LEVEL = /(?:\brules|[lL]evel(?:Of\(.*\)|\(\)|\.applied|s\.current)?)(?: \?\? \d+)?$/u;

/** Members write only at the level of the oldest release or higher, so only the code that opens old data may know a lower one. */
const noOldLevels: Rule = {
  create(context): Visitor {
    const { sourceCode } = context;
    if (!/[lL]evel|rules|RULES_/u.test(sourceCode.text)) return {};
    const message =
      'Only journal-state knows old feature levels. Delete the branch, or refuse with OLDEST_RELEASE.';
    return {
      [`Identifier[name=/^(${OLD_CONSTANTS.join('|')})$/]`]: (node) => context.report({ node, message }),
      BinaryExpression: (node) => {
        const sides = [node.left, node.right].map((side) => sourceCode.getText(side));
        const isOld = (text: string): boolean => /^\d+$/u.test(text) && Number(text) <= OLDEST;
        if (/^[<>=!]/u.test(node.operator) && sides.some(isOld) && sides.some((text) => LEVEL.test(text)))
          context.report({ node, message });
      },
    };
  },
};

export default {
  meta: { name: 'pact' },
  rules: { 'no-enum': noEnum, 'no-old-levels': noOldLevels, 'no-restricted-syntax': noRestrictedSyntax },
};
