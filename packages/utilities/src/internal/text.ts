export { cutLongWords } from '../long-words.ts';
export { maskPasswords } from '../passwords.ts';
