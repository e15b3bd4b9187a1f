package harness

import (
	"fmt"
	"slices"
)

// Variant names one case of a drill.
type Variant string

const variantOption = "variant"

// Option is the setting that selects the variant.
func (v Variant) Option() Option { return Option{variantOption, string(v)} }

// Is reports whether the setup is for one of the variants.
func (s *Setup) Is(variants ...Variant) bool { return slices.Contains(variants, s.Variant) }

func variantField(p *Variant) field {
	return field{variantOption, func() string { return string(*p) }, func(v string) error {
		*p = Variant(v)
		return nil
	}}
}

// chooseVariant runs before Drill.Pin, which may depend on the variant.
func (s *Setup) chooseVariant(d *Drill, turn uint64, o RunOptions) error {
	if len(d.Variants) > 0 {
		s.Variant = d.Variants[turn%uint64(len(d.Variants))]
	}
	if o.Plan != nil {
		if v, ok := o.Plan.Setting(variantOption); ok {
			s.Variant = Variant(v)
		}
	}
	for _, x := range o.Settings {
		if x.Name == variantOption {
			s.Variant = Variant(x.Value)
		}
	}
	switch {
	case len(d.Variants) == 0 && s.Variant != "":
		return &UnfitError{d.ID, "no variant: it has none"}
	case len(d.Variants) > 0 && !s.Is(d.Variants...):
		return &UnfitError{d.ID, fmt.Sprintf("one of the variants %v, not %q", d.Variants, s.Variant)}
	}
	return nil
}
