package diag

// Block is an alias of BlockMoments.
//
// Deprecated: use BlockMoments.
type Block = BlockMoments

// BlockChain is ChainMoments.
//
// Deprecated: use ChainMoments.
type BlockChain = ChainMoments

// NewBlock is NewBlockMoments.
//
// Deprecated: use NewBlockMoments.
func NewBlock(first, chains, parameters int) *BlockMoments {
	return NewBlockMoments(first, chains, parameters)
}
