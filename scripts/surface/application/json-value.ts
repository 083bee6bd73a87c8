/** Lists the fields of a value that is printed as JSON, in lines such as `.members[].id number`. */
import ts from 'typescript';
import { hasFlag, isForeign } from '../sources.ts';

const { TypeFlags } = ts;

/** Uses the type of the expression. If a function only declares `object`, uses the expressions that it returns. */
export function fieldsOfValue(checker: ts.TypeChecker, node: ts.Node, path: string): string[] {
  const inner = (part: ts.Node, step = ''): string[] => fieldsOfValue(checker, part, path + step);
  if (ts.isParenthesizedExpression(node)) return inner(node.expression);
  if (ts.isConditionalExpression(node)) return [...inner(node.whenTrue), ...inner(node.whenFalse)];
  if (ts.isBinaryExpression(node) && node.operatorToken.getText() === '&&') return inner(node.right);
  if (ts.isObjectLiteralExpression(node) && !node.properties.some(hasComputedName))
    return node.properties.flatMap((member) => {
      if (ts.isSpreadAssignment(member)) return inner(member.expression);
      const name = member.name.getText().replaceAll("'", '');
      return inner(ts.isPropertyAssignment(member) ? member.initializer : member.name, `.${name}`);
    });
  const type = checker.getTypeAtLocation(node);
  const isVague = (each: ts.Type | undefined): boolean =>
    each !== undefined && hasFlag(each, TypeFlags.NonPrimitive);
  if (ts.isCallExpression(node)) {
    const [mapper] = node.arguments;
    if (isVague(type)) return resultsOf(checker, node.expression).flatMap((result) => inner(result));
    if (isVague(type.getNumberIndexType()) && mapper !== undefined)
      return resultsOf(checker, mapper).flatMap((result) => inner(result, '[]'));
  }
  return fieldsOfType(checker, type, path, []);
}

const hasComputedName = ({ name }: ts.ObjectLiteralElement): boolean =>
  name !== undefined && ts.isComputedPropertyName(name);

/** Returns the expressions that a function returns. A method of an interface is looked up in the file of the interface. */
function resultsOf(checker: ts.TypeChecker, callee: ts.Node): ts.Node[] {
  const declaration = checker.getTypeAtLocation(callee).getCallSignatures()[0]?.declaration;
  if (declaration === undefined) return [];
  if (!ts.isMethodSignature(declaration)) return returnedBy(declaration);
  const found: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    const isMember = ts.isPropertyAssignment(node) || ts.isMethodDeclaration(node);
    if (isMember && node.name.getText() === declaration.name.getText())
      found.push(...returnedBy(ts.isPropertyAssignment(node) ? node.initializer : node));
    ts.forEachChild(node, visit);
  };
  visit(declaration.getSourceFile());
  return found;
}

function returnedBy(declaration: ts.Node): ts.Node[] {
  if (ts.isArrowFunction(declaration) && !ts.isBlock(declaration.body)) return [declaration.body];
  const found: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isReturnStatement(node) && node.expression !== undefined) found.push(node.expression);
    else if (!ts.isFunctionLike(node)) ts.forEachChild(node, visit);
  };
  ts.forEachChild(declaration, visit);
  return found;
}

/** `outer` contains the types around this one. A field of unknown type gets a line without a type. */
function fieldsOfType(
  checker: ts.TypeChecker,
  type: ts.Type,
  path: string,
  outer: readonly ts.Type[],
): string[] {
  if (outer.includes(type) || hasFlag(type, TypeFlags.Undefined | TypeFlags.Null | TypeFlags.Never))
    return [];
  const inner = (part: ts.Type, step: string): string[] =>
    fieldsOfType(checker, part, path + step, [...outer, type]);
  if (type.isUnion()) return type.types.flatMap((member) => inner(member, ''));
  const scalar = scalarOf(type);
  if (scalar !== undefined) return [`${path} ${scalar}`];
  const items = checker.getIndexInfosOfType(type);
  if (checker.isArrayLikeType(type)) return items.flatMap((item) => inner(item.type, '[]'));
  const members = type.getProperties().filter(({ declarations = [] }) => !declarations.some(isForeign));
  const fields = [
    ...members.flatMap((member) => inner(checker.getTypeOfSymbol(member), `.${member.name}`)),
    ...items.flatMap((item) => inner(item.type, '.*')),
  ];
  return fields.length === 0 && path !== '' ? [path] : fields;
}

function scalarOf(type: ts.Type): string | undefined {
  if (type.isIntersection()) return type.types.map(scalarOf).find((name) => name !== undefined);
  if (hasFlag(type, TypeFlags.StringLike) || type.getSymbol()?.name === 'Date') return 'string';
  if (hasFlag(type, TypeFlags.NumberLike)) return 'number';
  return hasFlag(type, TypeFlags.BooleanLike) ? 'boolean' : undefined;
}
