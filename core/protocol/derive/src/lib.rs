//! Derive macros for messages and events. The crate `synod` documents and tests them.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! Generated code can name only the direct dependencies of its crate. Each derive therefore exists twice: for
//! users of `synod`, and for crates that depend on `synod-protocol` alone.
use proc_macro::TokenStream;
use proc_macro2::TokenStream as Code;
use quote::quote;
use syn::{Attribute, Data, DeriveInput, Error, Fields, LitStr, Member, Result, Type, meta::ParseNestedMeta};

#[proc_macro_attribute]
pub fn data(more: TokenStream, item: TokenStream) -> TokenStream {
    let more = Code::from(more);
    let checks = syn::parse(item.clone()).map(|input| field_checks(&input)).unwrap_or_default();
    let item = Code::from(item);
    TokenStream::from(quote! {
        #checks
        #[derive(Clone, Debug, PartialEq, Eq, Hash, ::synod::__serde::Serialize, ::synod::__serde::Deserialize, #more)]
        #[serde(crate = "::synod::__serde")]
        #item
    })
}

/// Generates a compile-time check, with advice, for each field whose type mentions a hash table or a float.
/// The check tests the traits that the derives need, because the name alone proves nothing: `NotNan<f64>` is
/// fine.
fn field_checks(input: &DeriveInput) -> Code {
    // The checks are emitted outside the item, where its generic parameters, `Self` and `cfg` attributes do
    // not apply, so such an item gets none.
    if !input.generics.params.is_empty() || mentions(&quote!(#input), &["Self", "cfg"]) {
        return Code::new();
    }

    let fields: Vec<_> = match &input.data {
        Data::Struct(data) => data.fields.iter().collect(),
        Data::Enum(data) => data.variants.iter().flat_map(|variant| &variant.fields).collect(),
        Data::Union(_) => Vec::new(),
    };
    let types = fields.into_iter().map(|field| &field.ty);
    let suspects = types.filter(|ty| mentions(&quote!(#ty), &["HashMap", "HashSet", "f32", "f64"]));
    quote!(#(const _: () = ::synod::protocol::macros::check_field::<#suspects>();)*)
}

fn mentions(code: &Code, names: &[&str]) -> bool {
    code.to_string().split(|letter: char| !letter.is_alphanumeric()).any(|word| names.contains(&word))
}

#[proc_macro_derive(Message, attributes(message))]
pub fn derive_message(input: TokenStream) -> TokenStream {
    expand(input, &quote!(::synod::protocol), "Message", message)
}

#[proc_macro_derive(Event, attributes(event))]
pub fn derive_event(input: TokenStream) -> TokenStream {
    expand(input, &quote!(::synod::protocol), "Event", event)
}

/// Does what `synod`'s derive `Message` does.
#[proc_macro_derive(ProtocolMessage, attributes(message))]
pub fn derive_protocol_message(input: TokenStream) -> TokenStream {
    expand(input, &quote!(::synod_protocol), "Message", message)
}

/// Does what `synod`'s derive `Event` does.
#[proc_macro_derive(ProtocolEvent, attributes(event))]
pub fn derive_protocol_event(input: TokenStream) -> TokenStream {
    expand(input, &quote!(::synod_protocol), "Event", event)
}

/// A variant of an enum, or a whole struct.
struct Case<'a> {
    path: Code,
    identifier: String,
    /// The value of `kind = "…"` or `name = "…"`.
    name: Option<String>,
    action: Option<String>,
    /// The field that is marked `nested`, and that implements the trait for this case.
    nested: Option<(Member, &'a Type)>,
}

fn expand(
    input: TokenStream,
    protocol: &Code,
    name: &str,
    members: fn(&[Case<'_>], &Code) -> Code,
) -> TokenStream {
    let implementation = syn::parse(input).and_then(|input| implement(&input, protocol, name, members));
    implementation.unwrap_or_else(Error::into_compile_error).into()
}

/// Builds the `impl` of the trait `name`, whose body `members` generates.
fn implement(
    input: &DeriveInput,
    protocol: &Code,
    name: &str,
    members: fn(&[Case<'_>], &Code) -> Code,
) -> Result<Code> {
    let members = members(&cases(input, &name.to_lowercase())?, protocol);
    let name = quote::format_ident!("{name}");
    let target = &input.ident;
    let (_, arguments, clause) = input.generics.split_for_impl();

    // Type parameters must be `Data`, unless the type tells serde that its declared bounds are enough.
    let is_bounded = input
        .attrs
        .iter()
        .any(|attribute| quote!(#attribute).to_string().replace(' ', "").contains("bound=\"\""));
    let parameters = input.generics.params.iter().map(|parameter| match parameter {
        syn::GenericParam::Type(syn::TypeParam { ident, bounds, .. }) if is_bounded => {
            quote!(#ident: #bounds)
        }
        syn::GenericParam::Type(syn::TypeParam { ident, bounds, .. }) => {
            quote!(#ident: #protocol::Data + #bounds)
        }
        syn::GenericParam::Const(syn::ConstParam { ident, ty, .. }) => quote!(const #ident: #ty),
        lifetime => quote!(#lifetime),
    });

    Ok(quote!(impl<#(#parameters),*> #protocol::#name for #target #arguments #clause { #members }))
}

fn message(cases: &[Case<'_>], protocol: &Code) -> Code {
    let own_kind = |case: &Case<'_>| {
        let kind = case.name.as_ref().unwrap_or(&case.identifier);
        quote!(#kind)
    };
    let lists = cases.iter().map(|case| match (&case.nested, own_kind(case)) {
        (Some((_, inner)), _) => quote!(<#inner as #protocol::Message>::KINDS),
        (None, kind) => quote!(&[#kind]),
    });
    let kind = dispatch(cases, &quote!(#protocol::Message::kind), own_kind);

    quote! {
        const KINDS: &'static [&'static str] = const { &#protocol::macros::Kinds::join(&[#(#lists),*]) }.as_slice();
        fn kind(&self) -> &'static str { #kind }
    }
}

fn event(cases: &[Case<'_>], protocol: &Code) -> Code {
    let name = dispatch(cases, &quote!(#protocol::Event::name), |case| {
        let name = case.name.clone().unwrap_or_else(|| snake_case(&case.identifier));
        quote!(#name)
    });
    let action = dispatch(cases, &quote!(#protocol::Event::action), |case| match &case.action {
        Some(action) => quote!(::core::option::Option::Some(#action)),
        None => quote!(::core::option::Option::None),
    });

    quote! {
        fn name(&self) -> &'static str { #name }
        fn action(&self) -> ::core::option::Option<&'static str> { #action }
    }
}

/// Builds a `match` that calls `method` on a nested field, and gives `value` for every other case.
fn dispatch(cases: &[Case<'_>], method: &Code, value: impl Fn(&Case<'_>) -> Code) -> Code {
    let arms = cases.iter().map(|case| match (&case.path, &case.nested, value(case)) {
        (path, Some((field, _)), _) => quote!(#path { #field: ref __nested, .. } => #method(__nested)),
        (path, None, value) => quote!(#path { .. } => #value),
    });
    quote!(match *self { #(#arms),* })
}

fn cases<'a>(input: &'a DeriveInput, attribute: &str) -> Result<Vec<Case<'a>>> {
    match &input.data {
        Data::Struct(data) => {
            Ok(vec![case(quote!(Self), &input.ident, &input.attrs, &data.fields, attribute)?])
        }
        Data::Enum(data) => {
            read_keys(&input.attrs, attribute, |key| Err(key.error("put this attribute on a variant")))?;
            let of_variant = |syn::Variant { ident, attrs, fields, .. }: &'a syn::Variant| {
                case(quote!(Self::#ident), ident, attrs, fields, attribute)
            };
            data.variants.iter().map(of_variant).collect()
        }
        Data::Union(_) => Err(Error::new_spanned(&input.ident, "use an enum or a struct")),
    }
}

fn case<'a>(
    path: Code,
    identifier: &syn::Ident,
    attributes: &[Attribute],
    fields: &'a Fields,
    attribute: &str,
) -> Result<Case<'a>> {
    let mut case = Case { path, identifier: identifier.to_string(), name: None, action: None, nested: None };

    // The attributes of the variant or struct itself give its names.
    read_keys(attributes, attribute, |key| {
        let value = match (attribute, key.path.require_ident()?.to_string().as_str()) {
            ("message", "kind") | ("event", "name") => &mut case.name,
            ("event", "action") => &mut case.action,
            ("message", _) => return Err(key.error("write `kind = \"…\"` here, or `nested` on a field")),
            _ => {
                return Err(
                    key.error("write `name = \"…\"` or `action = \"…\"` here, or `nested` on a field")
                );
            }
        };
        *value = Some(key.value()?.parse::<LitStr>()?.value());
        Ok(())
    })?;

    // Alternatively, one nested field supplies them all.
    for (field, member) in fields.iter().zip(fields.members()) {
        read_keys(&field.attrs, attribute, |key| {
            if !key.path.is_ident("nested") {
                return Err(key.error("a field takes only `nested`"));
            }
            if case.nested.is_some() || case.name.is_some() || case.action.is_some() {
                return Err(
                    key.error("a `nested` field supplies all names, so remove the variant's other attribute")
                );
            }
            case.nested = Some((member.clone(), &field.ty));
            Ok(())
        })?;
    }
    Ok(case)
}

fn read_keys(
    attributes: &[Attribute],
    name: &str,
    mut read: impl FnMut(ParseNestedMeta<'_>) -> Result<()>,
) -> Result<()> {
    for attribute in attributes {
        if attribute.path().is_ident(name) {
            attribute.parse_nested_meta(&mut read)?;
        }
    }
    Ok(())
}

/// Follows serde's rule for `snake_case`, which starts a word at each capital.
fn snake_case(identifier: &str) -> String {
    let mut name = String::new();
    for letter in identifier.chars() {
        if letter.is_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.extend(letter.to_lowercase());
    }
    name
}
