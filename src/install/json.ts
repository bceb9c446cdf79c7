/** The JSON values that options and templates are made of. */

export type Scalar = string | number | boolean
export type Json = Scalar | null | readonly Json[] | { readonly [key: string]: Json }
