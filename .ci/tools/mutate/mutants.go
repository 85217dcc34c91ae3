package main

import (
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// mutant replaces a boolean expression, or skips a statement.
type mutant struct {
	file, pkg   string
	line        int
	start, end  int // offsets in the file
	original    string
	replacement string // "" for a statement
}

func (m mutant) String() string {
	change := "skip " + m.original
	if m.replacement != "" {
		change = m.original + " => " + m.replacement
	}
	return fmt.Sprintf("%s:%d: %s", m.file, m.line, strings.Join(strings.Fields(change), " "))
}

// guard returns what goes before and after the original, so that the bug is active only under the given id.
func (m mutant) guard(id int) (before, after string) {
	if m.replacement == "" {
		return fmt.Sprintf("if !isActiveMutant(`%d`) { ", id), " }"
	}
	return fmt.Sprintf("(isActiveMutant(`%d`) && %s || !isActiveMutant(`%[1]d`) && (", id, m.replacement), "))"
}

var (
	shiftedBoundary = map[token.Token]token.Token{token.LSS: token.LEQ, token.LEQ: token.LSS, token.GTR: token.GEQ, token.GEQ: token.GTR}
	neutralOperand  = map[token.Token]string{token.LAND: "true", token.LOR: "false"}
	errorCheck      = regexp.MustCompile(`(?i)^(\w*err\w* [!=]= nil|!?ok)$`)
)

// findMutants returns the possible bugs of a file. One that encloses another comes first.
func findMutants(file string) (found []mutant, err error) {
	if isBuilt, err := build.Default.MatchFile(filepath.Split(file)); !isBuilt {
		return nil, err
	}
	source, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	set := token.NewFileSet()
	tree, err := parser.ParseFile(set, file, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	f := set.File(tree.Pos())
	text := func(n ast.Node) string { return string(source[f.Offset(n.Pos()):f.Offset(n.End())]) }
	add := func(n ast.Node, replacement string) {
		if !errorCheck.MatchString(text(n)) {
			found = append(found, mutant{file: file, pkg: tree.Name.Name, line: f.Line(n.Pos()), start: f.Offset(n.Pos()),
				end: f.Offset(n.End()), original: text(n), replacement: replacement})
		}
	}
	ast.PreorderStack(tree, nil, func(n ast.Node, parents []ast.Node) bool {
		if len(parents) > 0 {
			if replacement, ok := omission(n, parents[len(parents)-1]); ok {
				add(n, replacement)
			}
		}
		if b, ok := n.(*ast.BinaryExpr); ok && shiftedBoundary[b.Op].IsOperator() {
			add(n, fmt.Sprintf("%s %s %s", text(b.X), shiftedBoundary[b.Op], text(b.Y)))
		}
		declaration, ok := n.(*ast.GenDecl)
		return !ok || declaration.Tok != token.CONST
	})
	return found, nil
}

// omission reports whether a programmer could forget n: a guard, a part of a condition, or an assignment to a field.
func omission(n, parent ast.Node) (replacement string, ok bool) {
	switch parent := parent.(type) {
	case *ast.IfStmt:
		return "false", n == parent.Cond
	case *ast.BinaryExpr:
		if chain, ok := n.(*ast.BinaryExpr); ok && chain.Op == parent.Op {
			return "", false
		}
		replacement, ok = neutralOperand[parent.Op]
	case *ast.BlockStmt, *ast.CaseClause:
		if assignment, isAssignment := n.(*ast.AssignStmt); isAssignment {
			_, ok = assignment.Lhs[0].(*ast.SelectorExpr)
		}
	}
	return replacement, ok
}
